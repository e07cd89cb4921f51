using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>The counts, locks and pending work of a <see cref="Fragment"/>, which owns it. A time of 0 means none.</summary>
internal sealed class FragmentState
{
    /// <summary>Stands for the expiry index in <see cref="Backfills"/>.</summary>
    public const uint ExpiryIndex = 0;

    /// <summary>The entries of a global index are counted with their items, not where they are stored.</summary>
    public TableCounts Counts { get; private init; } = new();

    public RecentChanges Changes { get; private init; } = new();

    public List<FragmentLocks> Prepared { get; private init; } = [];

    /// <summary>The time in the key of the fragment's task row, in milliseconds since 1970 (UTC).</summary>
    public long TaskAt { get; set; }

    /// <summary>No entry of the expiry index is earlier than this, in seconds since 1970 (UTC).</summary>
    public long FirstExpiry { get; set; }

    /// <summary>The indexes that lack the items from a position on. The first one is being filled.</summary>
    public List<(uint Index, byte[] From)> Backfills { get; } = [];

    /// <summary>
    /// Set until the catalogue is told that the schema is in effect: the time of the last progress, in milliseconds since 1970.
    /// </summary>
    public long ChangingSince { get; set; }

    /// <summary>The outbox entries of finished backfills, which must be delivered before the catalogue is told.</summary>
    public List<OutboxMark> Undelivered { get; } = [];

    /// <exception cref="RowsUnavailableException">The row is damaged.</exception>
    public static FragmentState Decode(ReadOnlyMemory<byte> row)
    {
        var reader = new FieldReader(row);
        var state = new FragmentState
        {
            Counts = TableCounts.Read(ref reader), TaskAt = reader.Time(), FirstExpiry = reader.Count(),
            ChangingSince = reader.Time(), Changes = RecentChanges.Read(ref reader),
            Prepared = [.. reader.List(FragmentLocks.Read)],
        };
        for (var left = reader.Items(); left > 0; left--)
            state.Backfills.Add(((uint)reader.Count(uint.MaxValue), reader.Bytes().ToArray()));
        for (var left = reader.Items(); left > 0; left--)
            state.Undelivered.Add(new OutboxMark(reader.Partition(), reader.Number()));
        return reader.IsDone ? state : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    /// <summary>Whether an index has the entry of the item at a position. If not, its backfill will reach the item.</summary>
    public bool Covers(uint index, byte[] position)
    {
        foreach (var backfill in Backfills)
        {
            if (backfill.Index == index) return KeyOrder.Instance.Compare(position, backfill.From) < 0;
        }
        return true;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(160);
        Counts.Write(fields);
        fields.Count(TaskAt);
        fields.Count(FirstExpiry);
        fields.Count(ChangingSince);
        Changes.Write(fields);
        fields.List(Prepared, static (list, part) => part.Write(list));
        fields.Count(Backfills.Count);
        foreach (var (index, from) in Backfills)
        {
            fields.Count(index);
            fields.Bytes(from);
        }
        fields.Count(Undelivered.Count);
        foreach (var (destination, sequence) in Undelivered)
        {
            fields.Count(destination.Value);
            fields.Number(sequence);
        }
        return fields.Written;
    }
}
