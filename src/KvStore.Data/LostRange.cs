using System.Buffers.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Data;

/// <summary>Engine keys that a damaged block may have held, with inclusive bounds. Immutable.</summary>
internal sealed record LostRange(byte[] First, byte[] Last)
{
    public static readonly LostRange All = new([], [byte.MaxValue]);

    public bool ReachesNodeRecords => Overlaps([], DataKeys.Hints());

    public bool ReachesChangeLists => Overlaps(DataKeys.ChangeLists(), DataKeys.Journal());

    public bool ReachesJournal => Overlaps(DataKeys.Journal(), DataKeys.Meta(default));

    /// <summary>Reads a record. One that is invalid stands for all keys.</summary>
    public static LostRange Read(byte[] bytes) =>
        bytes.Length >= sizeof(ushort) && sizeof(ushort) + BinaryPrimitives.ReadUInt16BigEndian(bytes) is var end
        && end < bytes.Length
            ? new LostRange(bytes[sizeof(ushort)..end], bytes[end..])
            : All;

    public byte[] ToBytes() => [(byte)(First.Length >> 8), (byte)First.Length, .. First, .. Last];

    /// <summary>Returns the smallest range that contains both.</summary>
    public LostRange Join(LostRange? other) => other is null ? this : new(
        First.AsSpan().SequenceCompareTo(other.First) < 0 ? First : other.First,
        Last.AsSpan().SequenceCompareTo(other.Last) > 0 ? Last : other.Last);

    public bool ReachesReplica(PartitionId partition) =>
        Overlaps(DataKeys.Meta(partition), DataKeys.InPartition(partition, DataKeys.LogStateArea));

    public bool ReachesLog(PartitionId partition) =>
        Overlaps(DataKeys.InPartition(partition, DataKeys.LogStateArea), DataKeys.InPartition(partition, DataKeys.RowArea + 1));

    public bool ReachesPages(PartitionId partition) => Overlaps(DataKeys.Pages(partition), DataKeys.StagingMarks(partition));

    public bool ReachesPages(PartitionId partition, BucketKey name) =>
        Overlaps(DataKeys.Page(partition, name, 0), DataKeys.Page(partition, name, long.MaxValue));

    /// <summary>Whether the range may include a key's record, one of its pages, or a reservation of it.</summary>
    public bool Reaches(PartitionId partition, BucketKey name)
    {
        var state = DataKeys.State(partition, name);
        var reservations = DataKeys.StatesOf(partition, TransactionKeys.Bucket);
        return Overlaps(state, [.. state, 0]) || ReachesPages(partition, name) || Overlaps(reservations.Begin, reservations.End);
    }

    private bool Overlaps(ReadOnlySpan<byte> begin, ReadOnlySpan<byte> end) =>
        begin.SequenceCompareTo(Last) <= 0 && end.SequenceCompareTo(First) > 0;
}
