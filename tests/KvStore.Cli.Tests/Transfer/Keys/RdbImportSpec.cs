using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Objects;
using KvStore.Parsers;
using KvStore.RedisDumps;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Tests what the import of an RDB file writes to a cluster.</summary>
public sealed class RdbImportSpec
{
    private static readonly ImportOptions Skipping = TestImport.Usual with { SkipsRefused = true };

    public static TheoryData<string> Servers => RedisDump.Servers;

    [Theory]
    [MemberData(nameof(Servers))]
    public void Every_key_goes_into_its_database_and_every_refused_one_is_named(string server)
    {
        var dump = new RedisDump(server);
        var import = new TestImport(dump.Rdb, Skipping);
        var refused = dump.Keys.Where(key => key.IsRefused).ToList();
        Assert.Equal(
            dump.Keys.Where(key => !key.IsRefused)
                .Select(key => $"{FileRow.BucketOf(key.Database)} {key.Name} {key.ExpiresAt} {key.Contents}").Order(),
            import.Entries().Select(Describe).Order());
        Assert.Equal((dump.Keys.Count - refused.Count, refused.Count), (import.Plan.Keys, import.Plan.Refused));
        Assert.Equal(refused.Select(key => key.Name).Order(), import.Skipped.Select(text => text.Split('\'')[1]).Order());
    }

    [Fact]
    public void An_unsupported_key_refuses_the_file_unless_it_is_filtered_out()
    {
        var file = new RedisDump("redis-8.8").Rdb;
        var diagnostics = new TestImport(file).Findings;
        Assert.Matches(
            @"(?m)^byte \d+, key 'refused:module' in default: The module type", string.Join('\n', diagnostics.Mistakes));
        Assert.True(diagnostics.HasRefusals);
        Assert.Equal(
            2, new TestImport(file, TestImport.Usual with { Filter = new KeySelection([], ["list:*"]) }).Entries().Count);
    }

    [Fact]
    public void Damage_and_a_missing_bucket_are_never_skipped()
    {
        var file = new RedisDump("redis-6.2").Rdb;
        file[file.AsSpan().IndexOf("apple"u8)] ^= 1;
        new TestImport(file, Skipping).AssertMistake($"byte {file.Length}: The checksum is wrong");
        new TestImport(Made("FE10" + "00016B0176"), Skipping).AssertMistake("byte 11: There is no bucket 'db16'");
    }

    [Fact]
    public void Keys_over_a_limit_are_skipped_and_the_others_stay()
    {
        var import = new TestImport(
            Made("0000" + "0131" + "000161" + "03313233" + "000162" + "0131"), Skipping, maxValueBytes: 2);
        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.Equal(
            ["byte 9, key '' in default", "byte 13, key 'a' in default"], import.Skipped.Select(text => text.Split(':')[0]));
    }

    [Fact]
    public void A_large_list_is_written_in_parts_and_in_order()
    {
        var numbers = Enumerable.Range(0, 20_000).ToList();
        var entries = new TestImport(
            Made($"01016B8000004E20{string.Concat(numbers.Select(number => $"C1{number & 255:X2}{number >> 8:X2}"))}")).Entries();
        Assert.All(entries, (entry, i) => Assert.Equal((i == 0, i == entries.Count - 1), (entry.IsFirst, entry.IsLast)));
        Assert.All(entries, entry => Assert.InRange(entry.Rows.Sum(row => row.Bytes), 1, RestoredPart.UsualBytes));
        var whole = Members.OfSorted(ObjectType.List, entries.SelectMany(entry => entry.ToMembers().From(0)));
        Assert.Equal(numbers, whole.From(0).Select(element => int.Parse(element.Value.Span)));
    }

    [Fact]
    public void No_part_of_a_large_hash_is_written_if_its_last_field_is_refused()
    {
        var fields = string.Concat(Enumerable.Range(0, 9_999).Select(number => $"0001{number % 256:X2}0176"));
        var import = new TestImport(
            Made($"18016B{0:X16}6710{fields}010178027676" + "000162" + "0131"), Skipping, maxValueBytes: 1);
        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.Contains("A member has 2 bytes", Assert.Single(import.Skipped), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unsupported_type_in_a_text_file_is_skipped_too()
    {
        var import = new TestImport(Utf8("key,type,value\nevents,graph,x\nb,string,1"), Skipping);
        Assert.Equal(["b=1"], import.Entries().Select(entry => Pairs(entry.Rows)));
        Assert.StartsWith("line 2: The type 'graph'", Assert.Single(import.Skipped), StringComparison.Ordinal);
        Assert.EndsWith("The key is 'events'.", import.Skipped[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_base_of_an_append_only_file_is_imported_only_on_request()
    {
        var file = Made($"FA08{Convert.ToHexString("aof-base"u8)}C001" + "000162" + "0131");

        var refused = new TestImport(file, Skipping);
        var allowed = new TestImport(file, Skipping with { AllowsUnfinished = true });

        Assert.Contains("--allow-unfinished", Assert.Single(refused.Findings.Mistakes), StringComparison.Ordinal);
        Assert.Equal(["b=1"], allowed.Entries().Select(entry => Pairs(entry.Rows)));
    }

    [Fact]
    public void Any_file_is_read_or_refused() => ParserFuzzer.Run(
        [
            Made("FE01" + "FC00D8C32CBB030000" + "00016B0176"),
            Made("040168020161013101620132" + "01016C02C0010161"),
            Made("05017A01016D000000000000F03F"),
        ],
        file => Read(file).Findings.Mistakes.Count == 0, bytesPerByte: 1_000, atLeast: 4 << 20);

    /// <summary>A file of Redis 7.4 without a checksum.</summary>
    private static byte[] Made(string records) => [.. "REDIS0012"u8, .. Convert.FromHexString(records), 0xFF, .. new byte[8]];

    private static string Describe(ImportEntry entry) =>
        $"{entry.Bucket} {Encoding.UTF8.GetString(entry.Rows[0].Key.Span)} {entry.Rows[0].ExpiresAt} "
        + RedisDump.Describe(entry.Rows[0].Type, entry.Rows[0].Value, entry.Rows.SelectMany(row => row.Members));
}
