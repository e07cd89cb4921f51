using System.Buffers.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Rings;
using KvStore.Upgrade.SloppyCommits;

namespace KvStore.Compatibility;

/// <summary>
/// Names the kinds of records in a node's engine, by the layouts in docs/internals/formats at cluster versions 4 to 6.
/// </summary>
internal static class StoredKinds
{
    /// <summary>Returns one name for each record of a known kind.</summary>
    public static List<string> In(LsmStore store)
    {
        var kinds = new List<string?>();
        var ring = StoredRings.CurrentIn(store)!;
        using var records = store.NewIterator(new IterateOptions());
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            var key = records.Key.ToArray();
            var value = records.Value.ToArray();
            if (IsReservationIndex(key)) kinds.AddRange(OfStrongReservations(store, PartitionOf(key)));
            else if (!DataKeys.TryReadState(key, out _, out var name)) kinds.Add(OfRecord(key, value));
            else if (PartKeys.IsRecord(name))
                kinds.AddRange(PreparedPart.In(StateOf(value)).Select(part => OfPreparedPart(store, part)));
            else if (name.Bucket == TransactionKeys.Bucket && name.Key.Span.StartsWith("r/"u8))
                kinds.AddRange(SloppyReservation.In(StateOf(value), ring).Select(one => OfReservation(store, one)));
            else kinds.AddRange(StateOf(value).Siblings.ToArray().SelectMany(OfSibling));
        }
        return [.. kinds.OfType<string>()];
    }

    private static SiblingSet StateOf(byte[] value)
    {
        Assert.True(SiblingSetCodec.TryRead(value, out var state));
        return state;
    }

    private static IEnumerable<string> OfSibling(Sibling sibling)
    {
        yield return sibling.IsTombstone ? "tombstone" : sibling.IsTotal ? "counter" : sibling.Type.Name();
        if (sibling.TouchedAt != default) yield return "touch";
    }

    private static bool IsReservationIndex(byte[] key) =>
        key is [0x01, _, _, DataKeys.RowArea, .. var row] && row.AsSpan().SequenceEqual(StrongReservation.IndexRow);

    private static PartitionId PartitionOf(byte[] key) => new(BinaryPrimitives.ReadUInt16BigEndian(key.AsSpan(1)));

    private static IEnumerable<string> OfStrongReservations(LsmStore store, PartitionId partition) =>
        from reservation in StrongReservation.In(RowsOf(store, partition))
        select $"{OutcomeOf(store, reservation.Transaction, reservation.Stamp)} strong reservation";

    private static string OfPreparedPart(LsmStore store, PreparedPart part) =>
        $"{OutcomeOf(store, part.Name, part.Stamp)} prepared part";

    private static string OutcomeOf(LsmStore store, TransactionName transaction, ulong stamp)
    {
        var decision = DecisionLedger.Find(RowsOf(store, transaction.Decider), transaction);
        if (decision is null) return "undecided";
        return decision.Commits(stamp) ? "committed" : "aborted";
    }

    /// <summary>Includes the log's last batch, which a node accepts before it applies it.</summary>
    private static RowDraft RowsOf(LsmStore store, PartitionId partition)
    {
        var log = new StoredLog(store, new LogKeys(partition));
        var state = log.ReadState();
        if (state is null || state.Accepted.IsNone) return RowDraft.Of(log, []);
        return RowDraft.Of(log, [log.ReadBatch(state.Applied.Slot + 1).Writes]);
    }

    private static string OfReservation(LsmStore store, SloppyReservation reservation)
    {
        var decision = new BucketKey(TransactionKeys.Bucket, SloppyRecords.DecisionOf(reservation.Transaction));
        using var records = store.NewIterator(new IterateOptions());
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (DataKeys.TryReadState(records.Key, out _, out var name) && name == decision)
                return SloppyRecords.KeysOfCommit(StateOf(records.Value.ToArray())) is not null
                    ? "committed reservation"
                    : "ended reservation";
        }
        return "undecided reservation";
    }

    private static string? OfRecord(byte[] key, byte[] value) => key switch
    {
        [0x00, 0x0A] => "continuous backup",
        [0x00, 0x10, ..] => "hint",
        [0x01, _, _, 0x05] => "tree mark",
        [0x01, _, _, 0x07] => "image mark",
        [0x01, _, _, 0x11, ..] => "register",
        [0x01, _, _, 0x12, ..] => "page",
        [0x01, _, _, 0x18, ..] => "name index entry",
        [0x01, _, _, 0x1A, ..] => "leaf index entry",
        [0x01, _, _, DataKeys.RowArea, 0x01, ..] when value is [3, 6, ..] => "undelivered commit",
        [0x01, _, _, DataKeys.RowArea, 0x04, ..] => "decision",
        [0x01, _, _, DataKeys.RowArea, .. var row] when BucketRows.KeyOfRecord(row) is { } name => OfStrongKey(name.Key, value),
        [0x01, _, _, DataKeys.RowArea, .. var row] when row[0] == RowKeys.BucketSpace =>
            OfRow(row[BucketRows.OwnerOf(row).Rows.Begin.Length..], value),
        _ => null,
    };

    private static string OfStrongKey(Key key, byte[] record)
    {
        if (key == Key.Of("$projection/position")) return "projection position";
        if (key != JournalLayout.MarkerKey) return "strong key";
        var layout = JournalLayout.Parse(StrongRecord.Decode(record).Value.Bytes.Span);
        return layout?.Importing > 0 ? "unfinished import" : "journal marker";
    }

    private static string? OfRow(byte[] area, byte[] value) => area switch
    {
        [0x01] when value.Length == 0 => "migrated partition",
        [0x03, ..] => "strong page",
        [0x05, 0, var length, .. var rest] => OfJournalRow(rest.AsSpan(0, length), rest.AsSpan(length)),
        [0x07, 0x05, .. var table] => table[sizeof(ulong)..] switch
        {
            [0x03, 0, 0, 0, 0, ..] => "item",
            [0x03, ..] => "index entry",
            [0x04, ..] => "intent",
            _ => null,
        },
        [0x07, 0x0B, .., not 0] => "stream record",
        _ => null,
    };

    private static string? OfJournalRow(ReadOnlySpan<byte> partitionKey, ReadOnlySpan<byte> sortKey)
    {
        if (partitionKey.StartsWith("tag/"u8)) return "tag";
        if (!partitionKey.StartsWith("slice/"u8)) return null;
        return sortKey.StartsWith("e"u8) ? "event" : sortKey.StartsWith("s"u8) ? "snapshot" : null;
    }
}
