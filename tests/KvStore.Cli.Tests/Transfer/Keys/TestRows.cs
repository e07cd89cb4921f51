using System.Buffers;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;
using KvStore.Transfer.Formats;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Makes rows, writes them and reads them.</summary>
internal static class TestRows
{
    private static readonly string[] Pieces =
    [
        "'", "\"", ",", ";", "\t", "\n", "\r", "\r\n", " ", "=", "+", "-", "@", "007", "1e5", "key", "value", "sep=", "é", "日本",
        "😀", "\uFEFF", "\uFFFF", "\u2028", "\\", "{", "#", "a", "user:", "TRUE",
    ];

    public static FileRow Of(string key, string value) => new(BucketName.Default, Key.Of(key), Encoding.UTF8.GetBytes(value));

    public static List<FileRow> Generated(Random random, int count) =>
    [
        .. Enumerable.Range(0, count)
            .Select(_ => new FileRow(
                BucketName.Create(random.GetItems(["default", "007", "1-2", "true"], 1)[0]), Key.Create(Bytes(random, 1, 6)),
                Bytes(random, 0, random.Next(50) == 0 ? 5_000 : 8),
                random.GetItems([0, random.NextInt64(1, 1L << 47), random.NextInt64(1, long.MaxValue), long.MaxValue], 1)[0],
                random.Next(3)))
            .Select(row => random.Next(3) == 0 ? AsObject(random, row) : row),
    ];

    public static byte[] Written(IEnumerable<FileRow> rows, RowFormat format, bool isPlain = false)
    {
        var writer = new RowWriter(format, isPlain, isStream: false);
        var output = new ArrayBufferWriter<byte>();
        writer.WriteHeader(output);
        foreach (var row in rows) writer.Write(output, row);
        return output.WrittenSpan.ToArray();
    }

    public static (List<FileRow> Rows, ReadDiagnostics Findings) Read(byte[] file, InputOptions? options = null)
    {
        var diagnostics = new ReadDiagnostics();
        return ([.. RowReader.Read(new MemoryStream(file), options ?? new InputOptions(), now: 1_000, diagnostics)], diagnostics);
    }

    public static List<FileRow> Taken(byte[] file, InputOptions? options = null)
    {
        var (rows, diagnostics) = Read(file, options);
        Assert.True(diagnostics.Mistakes.Count == 0, string.Join('\n', diagnostics.Mistakes));
        return rows;
    }

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static string Pairs(IEnumerable<FileRow> rows) =>
        string.Join(
            '|', rows.Select(row => $"{Encoding.UTF8.GetString(row.Key.Span)}={Encoding.UTF8.GetString(row.Value.Span)}"));

    public static string Whole(FileRow row) =>
        $"{row.Bucket} {Convert.ToHexString(row.Key.Span)} {Convert.ToHexString(row.Value.Span)} {row.ExpiresAt} "
        + $"{row.Sibling} {row.Type} "
        + string.Join(
            ' ',
            row.Members.Select(member =>
                $"{Convert.ToHexString(member.Name.Span)}={Convert.ToHexString(member.Value.Span)}@{member.ExpiresAt}"));

    private static FileRow AsObject(Random random, FileRow row)
    {
        var type = ObjectTypes.WithCells[random.Next(ObjectTypes.WithCells.Count)];
        if (type == ObjectType.Stream) return row with { Value = default, Type = type, Members = [.. StreamCells(random)] };
        if (type == ObjectType.Array)
        {
            Member[] cells = [ArrayCells.Cursor(ulong.MaxValue), ArrayCells.Element((ulong)random.Next(), Bytes(random, 0, 6))];
            return row with { Value = default, Type = type, Members = cells };
        }
        double[] scores =
            [-0.0, double.Epsilon, double.MaxValue, double.NegativeInfinity, double.PositiveInfinity, random.NextDouble()];
        var members = random.GetItems(scores, random.Next(1, 4)).Select(score => new Member(
            type == ObjectType.List ? [] : Bytes(random, 0, 6),
            type switch { ObjectType.Set => [], ObjectType.SortedSet => Score.Write(score), _ => Bytes(random, 0, 6) })
        {
            ExpiresAt = type == ObjectType.Hash && random.Next(3) == 0 ? random.NextInt64(1, Member.MaxExpiry) : 0,
        });
        return row with { Value = default, Type = type, Members = [.. members] };
    }

    private static IEnumerable<Member> StreamCells(Random random)
    {
        var id = new StreamId(ulong.MaxValue, (ulong)random.Next());
        var group = Bytes(random, 0, 6);
        var name = Bytes(random, 0, 6);
        StreamItem[] items =
        [
            new StreamItem.Entry(StreamEntry.Of(id, [name, Bytes(random, 0, 6)])),
            new StreamItem.Counters(id, new StreamId(1, 2), random.NextInt64()),
            new StreamItem.Group(group, id, random.Next(-1, 2)),
            new StreamItem.GroupConsumer(group, new Consumer(name, random.Next(), random.Next(-1, 2))),
            new StreamItem.Pending(group, new PendingEntry(id, name, random.Next(), random.Next(3))),
            new StreamItem.Idempotence(new IdempotenceState(random.Next(1, 999), random.Next(1, 999), random.Next(), 1)),
            new StreamItem.IdempotentAdd(AddName.Of(group, name), id),
        ];
        return items.SelectMany(item => item.ToCells());
    }

    private static byte[] Bytes(Random random, int fewest, int most)
    {
        var bytes = new byte[random.Next(fewest, most)];
        random.NextBytes(bytes);
        return random.Next(4) == 0 ? bytes : Utf8(string.Concat(random.GetItems(random.GetItems(Pieces, 4), bytes.Length)));
    }
}
