using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>The rows of an SQL journal at one moment. Not thread-safe.</summary>
internal interface ISqlSource : IDisposable
{
    SqlSchema Schema { get; }

    /// <summary>Returns the size of the events and snapshots.</summary>
    DataVolume Measure();

    /// <summary>Describes every persistence id, in any order and in any number of parts.</summary>
    /// <param name="position">The ordering that <see cref="EntitySummary.LastCopied"/> refers to.</param>
    IEnumerable<(Key Id, EntitySummary Summary)> Entities(long position);

    /// <summary>Returns the lowest ordering among the events of some ids, above a sequence number for each.</summary>
    long FirstOrderingAbove(Dictionary<Key, long> sequenceNrs);

    /// <summary>Returns the events after an ordering that are not deleted, in order.</summary>
    IEnumerable<ImportedEvent> Events(long after);

    IEnumerable<SnapshotKey> SnapshotKeys();

    /// <summary>Returns encoded <see cref="SerializedValue"/>s, for keys in the order of their rows in a slice.</summary>
    IEnumerable<(SnapshotKey Key, ReadOnlyMemory<byte> Value)> Snapshots(IEnumerable<SnapshotKey> keys);

    /// <summary>Returns why these rows cannot be the journal's last ones, or null. Nothing is read afterwards.</summary>
    string? WhyNotFinal();
}

internal readonly record struct SnapshotKey(Key Id, long SequenceNr, long Timestamp);

/// <summary>What some rows of one persistence id contain. All is 0 for no rows.</summary>
/// <param name="Highest">The highest sequence number, even of a deleted event.</param>
/// <param name="LastOrdering">The highest ordering, even of a deleted event.</param>
/// <param name="Events">The number of events that are not deleted.</param>
/// <param name="First">Their lowest sequence number.</param>
/// <param name="Last">Their highest one.</param>
/// <param name="LastCopied">The highest one among those that an import has passed.</param>
internal readonly record struct EntitySummary(
    long Highest, long LastOrdering = 0, long Events = 0, long First = 0, long Last = 0, long LastCopied = 0)
{
    public long DeletedTo => Events == 0 ? Highest : First - 1;

    public EntitySummary Plus(EntitySummary other) => new(
        Math.Max(Highest, other.Highest), Math.Max(LastOrdering, other.LastOrdering), Events + other.Events,
        Events == 0 ? other.First : other.Events == 0 ? First : Math.Min(First, other.First), Math.Max(Last, other.Last),
        Math.Max(LastCopied, other.LastCopied));
}
