using System.Text;
using KvStore.Parsers;
using KvStore.Redis.Commands.Dumps;
using KvStore.RedisDumps;

namespace KvStore.Redis.Commands.Tests.Dumps;

/// <summary>Snapshots of real servers, and records that none of them writes by default.</summary>
public sealed class RdbFileSpec
{
    /// <summary>The string "v" under the key "k".</summary>
    private const string Key = "00016B0176";

    public static TheoryData<string> Servers => RedisDump.Servers;

    [Theory]
    [MemberData(nameof(Servers))]
    public void Every_key_is_read_with_its_database_expiry_and_contents(string server)
    {
        var dump = new RedisDump(server);
        Assert.Equal(
            dump.Keys.Select(key => $"{key.Database} {key.Name} {key.ExpiresAt} {(key.IsRefused ? "refused" : key.Contents)}")
                .Order(),
            Read(dump.Rdb).Order());
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public void Values_that_are_not_read_are_skipped(string server)
    {
        var dump = new RedisDump(server);
        Assert.Equal(dump.Keys.Count, Open(dump.Rdb).Entries(_ => { }).Count());
    }

    [Theory]
    [InlineData("REDIS0009", "FD80969800" + Key + Key, "0 k 10000000000 string 76|0 k 0 string 76")] // an expiry in seconds
    [InlineData("REDIS0009", "FC0000000000000000" + Key, "0 k 1 string 76")] // an expiry at 0 is in the past, not absent
    [InlineData("REDIS0009", "FE4100" + Key, "256 k 0 string 76")]
    // a module's own data
    [InlineData("REDIS0009", "F7810102030405060708020203000000000400000000000000000501610100" + "00" + Key, "0 k 0 string 76")]
    [InlineData("REDIS0013", "F3016B6D6574020500" + Key, "0 k 0 string 76")] // a module's metadata of the key
    [InlineData("REDIS0099", Key, "0 k 0 string 76")]
    public void Rare_records_are_understood(string header, string records, string keys) =>
        Assert.Equal(keys.Split('|'), Read(Made(header, records)));

    [Theory]
    [InlineData("REDIS0015", "1E016B00", "The key 'k' of database 0 has RDB type 30")]
    [InlineData("VALKEY082", "18016B00", "The key 'k' of database 0 has RDB type 24")]
    [InlineData("REDIS0015", "F200", "There is a record of type 242")]
    [InlineData("VALKEY080", "F3016100", "The file was saved during a slot migration")]
    [InlineData("REDIS0009", "00016B8000FFFFFF", "The file is cut off")]
    [InlineData("REDIS0009", "FF00000000000000002A31", "More data follows")]
    public void An_unreadable_record_is_named(string header, string records, string error) =>
        Assert.StartsWith(
            error, Assert.Throws<RdbFormatException>(() => Read(Made(header, records))).Message, StringComparison.Ordinal);

    [Fact]
    public void A_file_that_is_cut_off_or_has_a_changed_bit_is_refused()
    {
        var whole = new RedisDump("redis-8.8").Rdb;
        for (var at = 0; at < whole.Length; at += 13)
        {
            Assert.Throws<RdbFormatException>(() => Read(whole[..at]));
            Assert.Throws<RdbFormatException>(
                () => Read([.. whole[..at], (byte)(whole[at] ^ 1 << at % 8), .. whole[(at + 1)..]]));
        }
    }

    [Fact]
    public void The_end_mark_of_a_streamed_snapshot_is_accepted()
    {
        var whole = new RedisDump("valkey-9.1").Rdb;
        Assert.Equal(Read(whole), Read([.. whole, .. Encoding.ASCII.GetBytes(new string('a', 40))]));
    }

    [Fact]
    public void Contents_other_than_keys_are_noted()
    {
        var notes = new List<string>();
        Assert.Single(Open(Made("REDIS0010", $"FA08{Convert.ToHexString("aof-base"u8)}C001F50161{Key}")).Entries(notes.Add));
        Assert.Equal(["This is the base of", "Libraries of functi", "The file was saved "], notes.Select(note => note[..19]));
    }

    [Fact]
    public void A_large_object_is_read_as_its_members_are_requested()
    {
        var file = Open(Made("REDIS0009", $"01016B80000186A0{string.Concat(Enumerable.Repeat("0461626364", 100_000))}"));
        var positions = file.Entries(_ => { }).SelectMany(entry => entry.Value.Members).Select(_ => file.Position).ToList();
        Assert.Equal(Enumerable.Range(1, 100_000).Select(count => 17 + 5L * count), positions);
    }

    [Fact]
    public void A_string_over_the_limit_is_skipped_without_being_held()
    {
        var largest = 0;
        var input = new MemoryStream(
            [.. "REDIS0009"u8, 0, 1, (byte)'a', 0x80, 1, 0, 0, 1, .. new byte[(16 << 20) + 1], .. Made("", Key)]);
        var file = new RdbFile(
            buffer =>
            {
                largest = Math.Max(largest, buffer.Length);
                input.ReadExactly(buffer.Span);
            },
            input.Length);
        Assert.Equal(["0 a 0 refused", "0 k 0 string 76"], file.Entries(_ => { }).Select(Describe));
        Assert.InRange(largest, 1, 64 * 1024);
    }

    [Fact]
    public void Any_file_is_read_or_refused() => ParserFuzzer.Run<RdbFormatException>(
        [
            .. new[] { ("redis-6.2", "REDIS0009"), ("redis-8.8", "REDIS0014"), ("valkey-9.1", "VALKEY080") }.SelectMany(server =>
                new RedisDump(server.Item1).Keys.Select(
                    key => Made(server.Item2, $"{key.Payload[0]:X2}016B{Convert.ToHexString(key.Payload[1..^10])}"))),
        ],
        file => Open(file).Entries(_ => { }).Count() >= 0, bytesPerByte: 1_000);

    /// <summary>A file without a checksum.</summary>
    private static byte[] Made(string header, string records) =>
        [.. Encoding.ASCII.GetBytes(header), .. Convert.FromHexString(records), 0xFF, .. new byte[8]];

    private static RdbFile Open(byte[] file)
    {
        var input = new MemoryStream(file);
        return new RdbFile(buffer => input.ReadExactly(buffer.Span), file.Length);
    }

    private static List<string> Read(byte[] file) => [.. Open(file).Entries(_ => { }).Select(Describe)];

    private static string Describe(RdbEntry entry)
    {
        var contents = RedisDump.Describe(entry.Value.Type, entry.Value.Bytes, [.. entry.Value.Members]);
        return $"{entry.Database} {Encoding.Latin1.GetString(entry.Key.Span)} {entry.ExpiresAt} "
            + $"{(entry.Value.Refusal is null ? contents : "refused")}";
    }
}
