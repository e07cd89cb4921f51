using System.Text;
using KvStore.Redis.Commands.Streams;
using KvStore.RedisDumps;

namespace KvStore.Redis.Commands.Tests.Dumps;

/// <summary>RESTORE of what real servers returned for DUMP.</summary>
public sealed class ServerPayloadsSpec
{
    private static readonly CommandContext At = new(Now: 1000, Random: 1, MaxValueBytes: 1 << 20);

    public static TheoryData<string> Servers => RedisDump.Servers;

    [Theory]
    [MemberData(nameof(Servers))]
    public void Every_encoding_is_restored_with_its_contents(string server) =>
        Assert.All(new RedisDump(server).Keys.Where(key => !key.IsRefused), key =>
        {
            var (answer, held) = Restore(key.Payload, At);
            Assert.Equal("+OK\r\n", Resp.Of(answer));
            Assert.Equal(key.Contents, RedisDump.Describe(held.Type, held.Bytes, held.Members?.From(0) ?? []));
        });

    [Theory]
    [InlineData("redis-8.8", "refused:module", "The module type 'vectorset' is not supported.")]
    public void A_payload_that_cannot_be_stored_is_refused_with_the_reason(string server, string name, string reason)
    {
        var (answer, held) = Restore(new RedisDump(server).Keys.Single(key => key.Name == name).Payload, At);
        Assert.StartsWith($"-ERR {reason}", Resp.Of(answer), StringComparison.Ordinal);
        Assert.False(held.Exists);
    }

    [Theory]
    [InlineData("redis-7.4")]
    [InlineData("redis-8.8")]
    [InlineData("valkey-9.1")]
    public void Fields_keep_their_expiries(string server) => Assert.All(["small", "table"], encoding =>
    {
        var (_, held) = Restore(new RedisDump(server).Keys.Single(key => key.Name == $"refused:fields:{encoding}").Payload, At);
        Assert.Equal([0, 4102444800000], held.Members!.From(0).Take(2).Select(field => field.ExpiresAt));
        Assert.Equal(1, held.Members.Expiring);
    });

    [Theory]
    [MemberData(nameof(Servers))]
    public void A_stream_keeps_its_entries_and_its_group(string server)
    {
        var (_, held) = Restore(new RedisDump(server).Keys.Single(key => key.Name == "refused:stream").Payload, At);
        var stream = StreamContent.Of(held.Members!);
        var group = Assert.Single(stream.Groups);
        Assert.Equal(
            ["1-1 f v", "2-1 g w"],
            stream.Entries.Take(2).Select(entry => $"{entry.Id} {string.Join(' ', entry.Fields().Select(Text))}"));
        Assert.Equal(
            ("group", "2-1", 2, stream.Length), (Text(group.Name), $"{group.LastId}", group.EntriesRead, stream.EntriesAdded));
        // Redis 8.8 has released the first entry with XNACK.
        Assert.Equal(
            [server.Contains("8.8", StringComparison.Ordinal) ? "1-1 " : "1-1 consumer", "2-1 consumer"],
            group.Pending.Select(entry => $"{entry.Id} {Text(entry.Consumer)}"));

        static string Text(ReadOnlyMemory<byte> bytes) => Encoding.ASCII.GetString(bytes.Span);
    }

    private static (Reply Answer, KeyValue Held) Restore(byte[] payload, CommandContext at)
    {
        var keys = new TestKeys();
        return (keys.Run(new Invocation("RESTORE", [TestKeys.Bytes("k"), TestKeys.Bytes("0"), payload]), at), keys["k"]);
    }
}
