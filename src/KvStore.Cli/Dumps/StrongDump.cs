using KvStore.Core.Binary;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Storage;
using KvStore.Upgrade.Registers;
using KvStore.Wire;

namespace KvStore.Cli.Dumps;

/// <summary>
/// Prints the strong keys, items, events and snapshots of a stopped node, in the columns of <see cref="DataSetDump"/>. They have
/// no clock. Not thread-safe.
/// </summary>
internal sealed class StrongDump(string directory, TextWriter output)
{
    private PartitionId _partition;

    public RowCounts Printed { get; private set; }

    /// <exception cref="DataSetException">The partition's data cannot be read.</exception>
    public void Write(LsmStore store, PartitionId partition)
    {
        _partition = partition;
        try
        {
            var registers = RegistersIn(store);
            var log = new StoredLog(store, new LogKeys(partition)) { FillsCache = false };
            if (log.ReadState() is { } state)
            {
                // The last batch may have been acknowledged before this node applied it.
                var rows = RowDraft.Of(log, state.Accepted.IsNone ? [] : [log.ReadBatch(state.Applied.Slot + 1).Writes]);
                foreach (var bucket in BucketRows.In(rows))
                {
                    WriteKeys(rows, bucket, registers);
                    WriteJournal(rows, bucket);
                    WriteItems(rows, bucket);
                }
                foreach (var held in StrongReservation.In(rows))
                    Line(default, TransactionKeys.Bucket, $"{held.Transaction.Id}", $"{held.Round}", $"reserved:{held.Key}");
            }
            foreach (var (key, (version, value)) in registers) Line(new(Keys: 1), key.Bucket, $"{key.Key}", $"{version}", value);
        }
        catch (Exception problem) when (problem is RowsUnavailableException or WireFormatException)
        {
            throw new DataSetException(
                $"{directory}: the strong data of {partition} cannot be read. {(problem.InnerException ?? problem).Message} "
                + "Nothing was changed. kv verify checks the files.");
        }
    }

    private static string HashOf(ReadOnlyMemory<byte> bytes) => $"{StableHash.Of(bytes.Span):x16}";

    private static string ValueOf(StrongValue value) => !value.Exists ? "deleted"
        : value.Members is { } members ? $"{value.Type.Name()}:{members.Count}:{members.Cells.Sum:x16}"
        : HashOf(value.Bytes);

    /// <summary>Returns the strong keys in registers. A key's row in the log supersedes its register.</summary>
    private Dictionary<BucketKey, (ulong Version, string Value)> RegistersIn(LsmStore store) =>
        StoredRegisters.In(store, _partition).Where(one => one.Register.Value.Version > 0)
            .ToDictionary(one => one.Name, one => (one.Register.Value.Version, ValueOf(one.Register.Value)));

    private void WriteKeys(RowDraft rows, BucketRows bucket, Dictionary<BucketKey, (ulong, string)> registers)
    {
        foreach (var row in rows.Scan(bucket.Records()))
        {
            var key = bucket.ReadOrdered(row.Key).Key;
            var value = StrongRecord.Decode(row.Value).Value;
            registers.Remove(new BucketKey(bucket.Bucket.Name, key));
            Line(new(Keys: 1), bucket.Bucket.Name, $"{key}", $"{value.Version}", ValueOf(value.WithString(rows, bucket, key)));
        }
    }

    private void WriteJournal(RowDraft rows, BucketRows bucket)
    {
        foreach (var row in JournalTotals.SliceRows(rows, bucket, from: []))
        {
            var (slice, key) = bucket.ReadSorted(row.Key);
            if (key is not [JournalKeys.EventArea or JournalKeys.SnapshotArea, ..]) continue;
            var id = JournalKeys.IdOf(key);
            var number = JournalKeys.NumberOf(key);
            if (key[0] == JournalKeys.EventArea)
            {
                var payload = JournalEvent.Decode(number, row.Value, out _).Payload;
                Line(new(Events: 1), bucket.Bucket.Name, $"{id}", $"{number}", $"event:{HashOf(payload)}");
                continue;
            }
            var header = SnapshotHeader.Decode(row.Value);
            var hash = 0UL;
            for (var part = 0; part < header.Parts; part++)
            {
                if (rows.TryGet(bucket.Sorted(slice, JournalKeys.SnapshotPart(id, header.Upload, part)), out var bytes))
                    hash = StableHash.Of(bytes.Span, hash);
            }
            Line(new(Snapshots: 1), bucket.Bucket.Name, $"{id}", $"{number}", $"snapshot:{hash:x16}");
        }
    }

    private void WriteItems(RowDraft rows, BucketRows bucket)
    {
        var keys = new TableRowKeys(bucket);
        foreach (var table in keys.TablesIn(rows))
        {
            if (!rows.TryGet(keys.Schema(table), out var stored)) continue;
            var schema = SchemaCache.Decode(table, stored);
            var names = Array.ConvertAll(schema.Key.Parts, part => part.Attribute.Utf8Name);
            foreach (var row in rows.Scan(RowRange.WithPrefix(keys.Index(table, 0))))
            {
                var key = $"{schema.Name}/{Item.FromStored(row.Value).Only(names)}";
                Line(new(Items: 1), bucket.Bucket.Name, key, version: "", $"item:{HashOf(row.Value)}");
            }
        }
    }

    private void Line(RowCounts kind, BucketName bucket, string key, string version, string value)
    {
        output.WriteLine($"{_partition.Value}\t{bucket}\t{key}\t\t{version}\t{value}");
        Printed = Printed.Plus(kind);
    }
}
