using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>The keys of the tables' rows in a partition, which docs/internals/formats/tables.md specifies. Immutable.</summary>
internal sealed class TableRowKeys(BucketRows bucket)
{
    private const byte HeadArea = 0x00;
    private const byte NameArea = 0x01;
    private const byte EntryArea = 0x02;
    private const byte RepliesArea = 0x03;
    private const byte TaskArea = 0x04;
    private const byte FragmentArea = 0x05;
    private const byte LedgerHeadArea = 0x06;
    private const byte LedgerArea = 0x07;
    private const byte StreamsHeadArea = 0x08;
    private const byte StreamArea = 0x09;
    private const byte StreamTaskArea = 0x0A;
    private const byte ShardArea = 0x0B;
    private const byte ReceiptArea = 0x0C;
    private const byte RewindArea = 0x0D;

    private const byte SchemaPart = 0x00;
    private const byte StatePart = 0x01;
    private const byte ExpiryPart = 0x02;
    private const byte IndexPart = 0x03;
    private const byte IntentPart = 0x04;

    private readonly byte[] _prefix = bucket.Tables;

    /// <summary>The catalogue's last table id, and its number of tables.</summary>
    public byte[] Head => [.. _prefix, HeadArea];

    public RowRange Names => RowRange.WithPrefix([.. _prefix, NameArea]);

    public RowRange Entries => RowRange.WithPrefix([.. _prefix, EntryArea]);

    public RowRange AllReplies => RowRange.WithPrefix([.. _prefix, RepliesArea]);

    public RowRange Tasks => RowRange.WithPrefix([.. _prefix, TaskArea]);

    public RowRange Fragments => RowRange.WithPrefix([.. _prefix, FragmentArea]);

    public byte[] LedgerHead => [.. _prefix, LedgerHeadArea];

    /// <summary>The catalogue's last stream id, and its number of streams.</summary>
    public byte[] StreamsHead => [.. _prefix, StreamsHeadArea];

    public RowRange Streams => RowRange.WithPrefix([.. _prefix, StreamArea]);

    public RowRange StreamTasks => RowRange.WithPrefix([.. _prefix, StreamTaskArea]);

    public RowRange Shards => RowRange.WithPrefix([.. _prefix, ShardArea]);

    public byte[] ReceiptsHead => [.. _prefix, ReceiptArea];

    /// <summary>After a rewind, the next table that the partition reports to the catalogue.</summary>
    public byte[] ReportCursor => [.. _prefix, RewindArea, 0];

    /// <summary>After a rewind, the progress of the catalogue's repair.</summary>
    public byte[] RepairProgress => [.. _prefix, RewindArea, 1];

    /// <summary>The id of the table with this name.</summary>
    public byte[] Name(string name) => [.. _prefix, NameArea, .. Encoding.UTF8.GetBytes(name)];

    public string ReadName(byte[] key) => Encoding.UTF8.GetString(key.AsSpan(_prefix.Length + 1));

    /// <summary>A table's entry in the catalogue.</summary>
    public byte[] Entry(ulong table) => Numbered(EntryArea, table, []);

    /// <summary>The recent replies to one sender.</summary>
    public byte[] Replies(ulong session) => Numbered(RepliesArea, session, []);

    public byte[] Receipt(long generation, ReadOnlySpan<byte> id) => Numbered(ReceiptArea, (ulong)generation, id);

    /// <summary>Marks the time at which a fragment has work to do.</summary>
    public byte[] TaskRow(long time, ulong table) => Numbered(TaskArea, (ulong)time, RowKeys.BigEndian(table));

    public (long Time, ulong Table) ReadTask(byte[] key) =>
        ((long)RowKeys.ReadNumber(key, _prefix.Length + 1), RowKeys.ReadNumber(key, key.Length - sizeof(ulong)));

    /// <summary>All rows of a table's fragment.</summary>
    public RowRange Fragment(ulong table) => RowRange.WithPrefix(Numbered(FragmentArea, table, []));

    public ulong ReadFragment(byte[] key) => RowKeys.ReadNumber(key, _prefix.Length + 1);

    /// <summary>Enumerates the tables that have a fragment.</summary>
    public IEnumerable<ulong> TablesIn(IRowReader rows, ulong from = 0)
    {
        for (var rest = Fragments with { Begin = Fragment(from).Begin }; rows.Scan(rest).FirstOrDefault().Key is { } first;)
        {
            var table = ReadFragment(first);
            rest = rest with { Begin = Fragment(table).End };
            yield return table;
        }
    }

    /// <summary>Whether a key, without the prefix of all tables, is a fragment's <see cref="State"/>.</summary>
    public static bool IsState(ReadOnlySpan<byte> key) => key is [FragmentArea, .., StatePart] && key.Length == 2 + sizeof(ulong);

    /// <summary>Whether a key, without the prefix of all tables, is an <see cref="Entry"/>.</summary>
    public static bool IsEntry(ReadOnlySpan<byte> key) => key is [EntryArea, ..];

    public byte[] Schema(ulong table) => Numbered(FragmentArea, table, [SchemaPart]);

    public byte[] State(ulong table) => Numbered(FragmentArea, table, [StatePart]);

    /// <summary>The prefix of the expiry index. A time in seconds and an item's position follow it.</summary>
    public byte[] Expiries(ulong table) => Numbered(FragmentArea, table, [ExpiryPart]);

    /// <summary>The prefix of an index's entries, or for the index 0 of the items. A position follows it.</summary>
    public byte[] Index(ulong table, uint index)
    {
        Span<byte> part = [IndexPart, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(part[1..], index);
        return Numbered(FragmentArea, table, part);
    }

    public RowRange Intents(ulong table) => RowRange.WithPrefix(Numbered(FragmentArea, table, [IntentPart]));

    public byte[] Intent(ulong table, TransactionId transaction, int action) =>
        Numbered(FragmentArea, table, [IntentPart, .. transaction.Key, (byte)action]);

    public RowRange LedgerPeriod(long period) => RowRange.WithPrefix(Numbered(LedgerArea, (ulong)period, []));

    public byte[] Ledger(long period, LedgerRow kind, byte[] id) => Numbered(LedgerArea, (ulong)period, [(byte)kind, .. id]);

    /// <summary>A stream's entry in the catalogue.</summary>
    public byte[] Stream(TableStreamId stream) => [.. _prefix, StreamArea, .. stream.Key];

    public RowRange StreamsOf(string table) => RowRange.WithPrefix([.. _prefix, StreamArea, .. TableStreamId.PrefixOf(table)]);

    public TableStreamId ReadStream(byte[] key) => TableStreamId.FromKey(key.AsSpan(_prefix.Length + 1));

    /// <summary>Marks the time at which a shard, or a stream's entry, has work to do.</summary>
    public byte[] StreamTask(long time, ShardId shard) => Numbered(StreamTaskArea, (ulong)time, shard.Key);

    public (long Time, ShardId Shard) ReadStreamTask(byte[] key) =>
        ((long)RowKeys.ReadNumber(key, _prefix.Length + 1), ShardId.FromKey(key.AsSpan(_prefix.Length + 1 + sizeof(ulong))));

    /// <summary>A shard's record, or for the number 0 its head.</summary>
    public byte[] Shard(ShardId shard, long number) => [.. _prefix, ShardArea, .. shard.Key, .. RowKeys.BigEndian((ulong)number)];

    private byte[] Numbered(byte area, ulong number, ReadOnlySpan<byte> rest)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return [.. _prefix, area, .. bytes, .. rest];
    }
}
