using System.IO.Compression;
using KvStore.Data;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>With --skip-refused, a bad record costs only its own key, and nothing is left out without a notice.</summary>
public sealed class BadRecordsSpec
{
    private const string GoodRecord = "000162" + "0131", GoodLine = """{"key":"b","value":"1"}""";

    private static readonly ImportOptions Skipping = TestImport.Usual with { SkipsRefused = true };

    [Theory]
    [InlineData("0F016B" + "00" + "05" + "0000" + "00", "stream")] // a length of 5, without entries
    [InlineData("10016B" + "03FFFFFF", "hash")] // no listpack
    [InlineData("05016B" + "01" + "016D" + "000000000000F87F", "zset")] // the score NaN
    public void An_inconsistent_value_of_an_RDB_file_is_named_and_skipped(string record, string type)
    {
        var file = Rdb(record + GoodRecord);

        var import = new TestImport(file, Skipping);

        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.StartsWith($"byte 9, key 'k' in default: The {type} is", Assert.Single(import.Skipped), StringComparison.Ordinal);
        new TestImport(file).AssertMistake("byte 9, key 'k' in default:");
    }

    [Fact]
    public void The_expiries_of_KeyDB_get_a_notice()
    {
        var property = $"FA14{Convert.ToHexString("keydb-subexpire-when"u8)}0131";

        Assert.Contains(RdbFile.KeyDbExpiriesNote, new TestImport(Rdb(GoodRecord + property)).Findings.Notes);
    }

    [Theory]
    [InlineData("""{"key":"k","value":""")]
    [InlineData("""{"key":"k","value":"v","ttl":"soon"}""")]
    [InlineData("""{"key":"k","type":"zset","value":{"m":"high"}}""")]
    public void An_invalid_row_is_skipped(string line)
    {
        var import = new TestImport(Utf8($"{GoodLine}\n{line}\n"), Skipping);

        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.StartsWith("line 2", Assert.Single(import.Skipped), StringComparison.Ordinal);
    }

    [Fact]
    public void A_row_with_invalid_bytes_is_skipped()
    {
        var import = new TestImport([.. Utf8($"{GoodLine}\n"), .. "{\"key\":\"k\",\"value\":\""u8, 0xFF, .. "\"}\n"u8], Skipping);

        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.Contains("--encoding", Assert.Single(import.Skipped), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_collection_is_skipped_whole_if_one_of_its_rows_is_invalid(int broken)
    {
        var lines = Enumerable.Range(1, 3)
            .Select(n => $$"""{"key":"k","type":"list","sibling":{{n}},"value":["{{n}}"]}""").ToArray();
        lines[broken] = lines[broken][..^3];

        var import = new TestImport(Utf8(string.Join('\n', [GoodLine, .. lines])), Skipping);

        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.Contains(import.Skipped, text => text.Contains("key 'k'", StringComparison.Ordinal));
    }

    [Fact]
    public void A_key_with_rows_of_two_types_is_skipped()
    {
        var file = $$"""
            {"key":"k","type":"list","sibling":1,"value":["a"]}
            {"key":"k","type":"set","sibling":2,"value":["b"]}
            {{GoodLine}}
            """;

        Assert.Equal(["b=1"], new TestImport(Utf8(file), Skipping).Entries().Select(entry => Pairs(entry.Rows)));
    }

    [Theory]
    [InlineData("key,value\nb,1\nk,\"open\nc,2\n", "line 3: A cell begins with a quote")]
    [InlineData($"// saved by hand\n{GoodLine}\n", "line 1: A comment or a Markdown fence")]
    [InlineData($"```json\n[\n{GoodLine}]\n```\n", "line 1: A comment or a Markdown fence")]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "line 1: This is an append-only file")]
    public void A_fault_of_the_whole_file_is_not_skipped(string file, string mistake) =>
        new TestImport(Utf8(file), Skipping).AssertMistake(mistake);

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void A_compressed_file_is_unpacked_unless_it_is_cut_off(int missingBytes)
    {
        using var file = TemporaryFile.OpenStream();
        using (var packed = new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true)) packed.Write(Rdb(GoodRecord));
        file.SetLength(file.Length - missingBytes);

        if (missingBytes > 0)
        {
            Assert.Throws<TransferAbortedException>(() => ImportInput.Unpack(file, default));
            return;
        }
        using var unpacked = ImportInput.Unpack(file, default)!;
        using var bytes = new MemoryStream();
        unpacked.CopyTo(bytes);
        Assert.Equal(Rdb(GoodRecord), bytes.ToArray());
    }

    private static byte[] Rdb(string records) => [.. "REDIS0012"u8, .. Convert.FromHexString(records), 0xFF, .. new byte[8]];
}
