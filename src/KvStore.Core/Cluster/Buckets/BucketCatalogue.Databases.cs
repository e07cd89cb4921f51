using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The implicit buckets of the catalogue. Each of <see cref="Databases.Names"/> that has no definition is an implicit bucket. It
/// has the default bucket's settings, and counts as created when its name was last dropped or emptied.
/// <para>Invariants: (1) the record of that last drop is never evicted; (2) a database loses keys only by being emptied or
/// dropped.</para>
/// </summary>
internal sealed partial class BucketCatalogue
{
    /// <summary>
    /// The databases that <see cref="Find"/> returns although they are not in <see cref="Definitions"/>, ordered by number.
    /// </summary>
    public ImmutableArray<BucketDefinition> Implicit { get; }

    public bool IsImplicit(BucketName name) => Implicit.Any(database => database.Name == name);

    /// <summary>
    /// Returns the implicit buckets whose existing keys, if any, would not be found under the settings after the change.
    /// </summary>
    internal ImmutableArray<BucketDefinition> UnsettledBy(BucketChange change) => Implicit.RemoveAll(database => change switch
    {
        BucketChange.Create create when create.Name == database.Name =>
            (create.Policy, create.Quorum.N, create.Placement ?? database.Placement)
            == (database.Policy, database.Quorum.N, database.Placement),
        BucketChange.Empty empty when change.Name == BucketName.Default =>
            (empty.Policy ?? database.Policy, empty.Placement ?? database.Placement) == (database.Policy, database.Placement),
        _ => true,
    });

    private ImmutableArray<BucketDefinition> UndefinedDatabases()
    {
        // A cache in database 0 must not cost the other databases their keys.
        var rules = _default with { MaxBytes = 0, WhenFull = WhenFull.Refuse, EvictBy = default };
        return
        [
            .. Databases.Names.Where(name => !_byName.ContainsKey(name)).Select(
                name => rules with { Name = name, CreatedAt = Dropped.LastOrDefault(gone => gone.Name == name).DroppedAt }),
        ];
    }

    private BucketRefusal? RefuseForDatabase(BucketChange change, DatabaseSet vacant)
    {
        var what = $"'{change.Name}' is database {Databases.NumberOf(change.Name)}";
        if (change is BucketChange.Drop)
            return Refusal(BucketProblem.Reserved, $"{what}, which always exists.", "Empty it instead.");
        return UnsettledBy(change).IsEmpty || vacant.Contains(change.Name)
            ? null
            : Refusal(
                BucketProblem.Exists,
                $"{what}. It has keys, or too few nodes answered to tell. Another policy, N or placement would lose them.",
                $"Check that all nodes are up. To delete its keys, run kv bucket empty {change.Name}; or use another name.");
    }

    /// <summary>Returns the index of the drop record to evict next. No evicted record is later than this one.</summary>
    private static int OldestOf(ImmutableArray<DroppedBucket> dropped)
    {
        var oldest = 0;
        while (DatabaseSet.All.Contains(dropped[oldest].Name)
            && dropped.Skip(oldest + 1).All(later => later.Name != dropped[oldest].Name))
            oldest++;
        return oldest;
    }
}
