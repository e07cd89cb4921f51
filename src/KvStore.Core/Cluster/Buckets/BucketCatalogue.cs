using System.Collections.Immutable;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// All buckets of a cluster, and the most recently dropped ones. The catalogue is part of the ring and is agreed with it. Each
/// change takes one epoch, and neither moves data nor interrupts a move.
/// <para>Immutable and thread-safe.</para>
/// <para>Invariants: (1) definitions are unique and sorted by name, and always include the default bucket; (2) a bucket's N and
/// policy never change while it has keys; (3) a recreated bucket has a later <see cref="BucketDefinition.CreatedAt"/> than the
/// dropped one, so the epoch of a write identifies the bucket that it belongs to.</para>
/// </summary>
internal sealed partial class BucketCatalogue
{
    /// <summary>The maximum number of buckets, including the default bucket.</summary>
    public const int MaxBuckets = 256;

    /// <summary>The maximum number of drop records.</summary>
    public const int MaxDropped = 256;

    private readonly Dictionary<BucketName, BucketDefinition> _byName;
    private readonly BucketDefinition _default;

    /// <exception cref="ArgumentException">The arguments do not form a valid catalogue.</exception>
    public BucketCatalogue(ImmutableArray<BucketDefinition> definitions, ImmutableArray<DroppedBucket> dropped)
    {
        Definitions = definitions;
        Dropped = dropped;
        Require(definitions.Length is >= 1 and <= MaxBuckets, $"There are 1 to {MaxBuckets} buckets.");
        Require(dropped.Length <= MaxDropped, $"At most {MaxDropped} dropped buckets are remembered.");
        for (var i = 1; i < definitions.Length; i++)
            Require(definitions[i - 1].Name < definitions[i].Name, "Buckets are sorted by name, each once.");
        Require(dropped.All(bucket => bucket.CreatedAt < bucket.DroppedAt), "A bucket is dropped after it was created.");
        _byName = definitions.ToDictionary(bucket => bucket.Name);
        Limited = definitions.RemoveAll(bucket => bucket.MaxBytes == 0);
        HasStrong = definitions.Any(bucket => bucket.IsStrong);
        Require(_byName.ContainsKey(BucketName.Default), "There is a default bucket.");
        _default = _byName[BucketName.Default];
        Implicit = UndefinedDatabases();
        foreach (var database in Implicit) _byName.Add(database.Name, database);
        WithFeeds = [.. definitions.Concat(Implicit).Where(bucket => bucket.Feed is not null)];
    }

    /// <summary>Returns the catalogue of a new cluster, which contains only the default bucket.</summary>
    /// <param name="replicas">The largest N that a bucket of the cluster may have.</param>
    public static BucketCatalogue New(int replicas) => new([BucketDefinition.Default(replicas)], []);

    /// <summary>Returns the catalogue of a new cluster whose default bucket has this quorum.</summary>
    public static BucketCatalogue New(Quorum quorum) => new([BucketDefinition.Default(quorum.N) with { Quorum = quorum }], []);

    /// <summary>The default bucket and all explicitly created buckets, sorted by name.</summary>
    public ImmutableArray<BucketDefinition> Definitions { get; }

    /// <summary>The most recently dropped or emptied buckets, oldest first.</summary>
    public ImmutableArray<DroppedBucket> Dropped { get; }

    internal bool HasStrong { get; }

    /// <summary>The buckets that have a size limit.</summary>
    internal ImmutableArray<BucketDefinition> Limited { get; }

    /// <summary>The buckets that have a change feed, including implicit ones.</summary>
    internal ImmutableArray<BucketDefinition> WithFeeds { get; }

    internal bool HasFeed(BucketName name) => !WithFeeds.IsEmpty && Find(name)?.Feed is not null;

    /// <summary>Returns the bucket with this name, or null if none currently exists.</summary>
    public BucketDefinition? Find(BucketName name) =>
        name.IsDefault ? _default : _byName.TryGetValue(name, out var bucket) ? bucket : null;

    /// <summary>
    /// Whether data from the given epoch belongs to the current bucket of this name. If not, it is discarded everywhere: a
    /// request is refused, a hint is dropped, and a replica deletes the keys before it serves again.
    /// </summary>
    /// <param name="name">The bucket.</param>
    /// <param name="writtenAt">The epoch in which the data was accepted. For a replica's data, the last epoch in which it was
    /// served.</param>
    public bool Admits(BucketName name, RingEpoch writtenAt) => Find(name) is { } bucket && writtenAt >= bucket.CreatedAt;

    /// <summary>Whether the bucket may have been emptied, or created after another of its name was dropped.</summary>
    internal bool MayHavePredecessor(BucketDefinition bucket)
    {
        if (bucket.CreatedAt.IsNone) return false;
        var mayHaveEvicted = Dropped.Length == MaxDropped;
        return mayHaveEvicted || Dropped.Any(gone => gone.Name == bucket.Name);
    }

    /// <summary>
    /// Returns the buckets that a replica last served in <c>servedAt</c> must delete before it serves under this catalogue, or
    /// null if there are none.
    /// </summary>
    public GoneBuckets? GoneSince(RingEpoch servedAt)
    {
        var gone = Dropped.Where(bucket => bucket.DroppedAt > servedAt).Select(bucket => bucket.Name).Distinct().Order()
            .ToImmutableArray();
        if (gone.IsEmpty)
            return null;
        // If even the oldest record is later than servedAt, records of other relevant drops may have been evicted.
        var areKnown = Dropped.Length < MaxDropped || Dropped[OldestOf(Dropped)].DroppedAt <= servedAt;
        // Each name costs range deletions in every partition. After all databases are emptied, the list of survivors is shorter.
        if (areKnown && 2 * gone.Length <= _byName.Count)
            return new GoneBuckets(gone, AllButThese: false);
        return new GoneBuckets([.. _byName.Keys.Where(name => Admits(name, servedAt)).Order()], AllButThese: true);
    }

    /// <summary>Applies a change. Returns null on success, or the reason for a refusal.</summary>
    /// <param name="change">The requested change.</param>
    /// <param name="epoch">The epoch that the change will take effect in.</param>
    /// <param name="replicas">The largest N that a bucket of the cluster may have.</param>
    /// <param name="after">The catalogue to propose; null when refused.</param>
    public BucketRefusal? Apply(BucketChange change, RingEpoch epoch, int replicas, out BucketCatalogue? after) =>
        Apply(change, epoch, replicas, vacant: default, out after);

    /// <summary>Applies a change, given that the databases in <c>vacant</c> are known to have no keys.</summary>
    internal BucketRefusal? Apply(
        BucketChange change, RingEpoch epoch, int replicas, DatabaseSet vacant, out BucketCatalogue? after)
    {
        after = null;
        if ((Refuse(change) ?? (IsImplicit(change.Name) ? RefuseForDatabase(change, vacant) : null)) is { } refusal)
            return refusal;
        var definition = DefinitionAfter(change, epoch);
        if (definition?.Problem(replicas) is { } problem)
            return new BucketRefusal(BucketProblem.Invalid, $"{problem} Nothing was changed.");
        if (change.Feed.MaxBytes is not null && definition?.Feed is null)
            return Refusal(BucketProblem.Invalid, "The bucket has no change feed to limit.", "Say how long it keeps changes.");
        // A database that cannot adopt the new settings is recreated if it is empty. Otherwise its old settings become explicit.
        var unsettled = UnsettledBy(change);
        var gone = Emptied(change).Union(unsettled.Select(database => database.Name).Where(vacant.Contains)).ToList();
        var definitions = Definitions.Concat(unsettled.Where(database => !gone.Contains(database.Name)))
            .Where(bucket => bucket.Name != change.Name).Append(definition).OfType<BucketDefinition>()
            .Select(bucket => gone.Contains(bucket.Name) ? bucket with { CreatedAt = epoch } : bucket)
            .OrderBy(bucket => bucket.Name).ToImmutableArray();
        if (definitions.Length > MaxBuckets)
            return Refusal(BucketProblem.TooMany, $"There are {MaxBuckets} buckets, which is the maximum.", "Drop one first.");
        after = new BucketCatalogue(definitions, RecordDrops(gone, epoch));
        return null;
    }

    /// <summary>Whether both catalogues have the same content.</summary>
    public bool IsSameAs(BucketCatalogue other) =>
        ReferenceEquals(this, other) || (Definitions.SequenceEqual(other.Definitions) && Dropped.SequenceEqual(other.Dropped));

    /// <summary>Returns this catalogue with split-brain protection in all buckets that are not reserved.</summary>
    internal BucketCatalogue WithProtection() => new(
        [.. Definitions.Select(bucket => bucket.Name.IsReserved ? bucket : bucket with { SplitBrainProtection = true })],
        Dropped);

    /// <summary>Returns the definition of the bucket after the change, or null if it has none.</summary>
    private BucketDefinition? DefinitionAfter(BucketChange change, RingEpoch epoch) => (change, Find(change.Name)) switch
    {
        (BucketChange.Create create, var database) =>
            new(create.Name, database?.CreatedAt ?? epoch, create.Policy, create.Quorum, create.DefaultTtl)
            {
                Placement = create.Placement ?? database?.Placement ?? default,
                MaxBytes = create.MaxBytes,
                WhenFull = create.WhenFull,
                EvictBy = create.EvictBy,
                SplitBrainProtection = create.SplitBrainProtection ?? database?.SplitBrainProtection ?? false,
                Feed = FeedAfter(create.Feed, database, create.Quorum, epoch),
            },
        (BucketChange.Alter alter, { } known) => known with
        {
            Quorum = alter.Quorum,
            DefaultTtl = alter.DefaultTtl,
            MaxBytes = alter.MaxBytes ?? known.MaxBytes,
            WhenFull = alter.WhenFull ?? known.WhenFull,
            EvictBy = alter.EvictBy ?? (alter.WhenFull is { } action && action != known.WhenFull ? default : known.EvictBy),
            SplitBrainProtection = alter.SplitBrainProtection ?? known.SplitBrainProtection,
            Feed = FeedAfter(alter.Feed, known, alter.Quorum, epoch),
        },
        (BucketChange.Empty { Policy: { } policy } empty, { } known) =>
            new(known.Name, epoch, policy, Quorum.OfMajorities(known.Quorum.N, sloppy: policy != BucketPolicy.Strong), null)
            {
                Placement = empty.Placement ?? known.Placement,
                SplitBrainProtection = known.SplitBrainProtection,
                Feed = known.Feed,
            },
        (BucketChange.Empty { Placement: { } placement }, { } known) when placement != known.Placement =>
            known with { Placement = placement },
        (BucketChange.Empty, var known) when !IsImplicit(change.Name) => known,
        _ => null,
    };

    private static FeedSettings? FeedAfter(FeedEdit edit, BucketDefinition? known, Quorum quorum, RingEpoch epoch)
    {
        var feed = edit.ApplyTo(known?.Feed, epoch);

        // W falls to 1 and rises again between two reads. The reader would tolerate the loss of a write's only entry.
        var needsFewerCopies = known is not null && quorum.W < Math.Min(known.Quorum.W, known.Quorum.Majority);
        return feed is not null && needsFewerCopies ? feed with { Since = epoch } : feed;
    }

    private static ImmutableArray<BucketName> Emptied(BucketChange change) => change switch
    {
        BucketChange.Empty { WithDatabases: true } => [change.Name, .. Databases.Names],
        BucketChange.Empty or BucketChange.Drop => [change.Name],
        _ => [],
    };

    private BucketRefusal? Refuse(BucketChange change)
    {
        var name = change.Name;
        var known = Find(name);
        if (name.IsReserved && change != FunctionBucket.CreationIn(this) && change != RestoreBucket.CreationIn(this)
            && change != TableBucket.CreationIn(this) && change != ReaderBucket.CreationIn(this))
            return Refusal(
                BucketProblem.Reserved, $"'{name}' begins with 'kv.'. Such names are reserved.", "Choose another name.");
        if (change is BucketChange.Create && known is not null && !IsImplicit(name))
            return Refusal(BucketProblem.Exists, $"Bucket '{name}' exists already.", "Change it, or use another name.");
        if (change is not BucketChange.Create && known is null)
            return Refusal(BucketProblem.Unknown, Missing(name), "List the buckets to see their names.");
        if (change is BucketChange.Drop && name == BucketName.Default)
            return Refusal(BucketProblem.Reserved, "The default bucket cannot be dropped.", "Delete its keys instead.");
        if (change is BucketChange.Alter alter && alter.Quorum.N != known!.Quorum.N)
        {
            return Refusal(
                BucketProblem.CopiesFixed, $"N of '{name}' is {known.Quorum.N} and cannot become {alter.Quorum.N}.",
                "Create another bucket with that N and copy the keys.");
        }

        var unprotectsStrongKeys = change is BucketChange.Create { Policy: BucketPolicy.Strong, SplitBrainProtection: false }
            || (change is BucketChange.Alter { SplitBrainProtection: false } && known!.IsStrong);
        return unprotectsStrongKeys
            ? Refusal(BucketProblem.Invalid, "A strong bucket always needs a majority.", "Leave out the split-brain protection.")
            : null;
    }

    private string Missing(BucketName name)
    {
        foreach (var bucket in Dropped.Reverse())
        {
            if (bucket.Name == name)
                return $"The bucket '{name}' was dropped in epoch {bucket.DroppedAt}.";
        }

        return $"There is no bucket '{name}'.";
    }

    private ImmutableArray<DroppedBucket> RecordDrops(List<BucketName> gone, RingEpoch epoch)
    {
        var dropped = Dropped.AddRange(gone.Select(name => new DroppedBucket(name, Find(name)!.CreatedAt, epoch)));
        while (dropped.Length > MaxDropped)
            dropped = dropped.RemoveAt(OldestOf(dropped));
        return dropped;
    }

    private static BucketRefusal Refusal(BucketProblem problem, string what, string instead) =>
        new(problem, $"{what} Nothing was changed. {instead}");

    private static void Require(bool holds, string rule)
    {
        if (!holds)
            throw new ArgumentException(rule);
    }
}
