using KvStore.Core.Placement;
using KvStore.RedisDumps;

namespace KvStore.Commands.Tests.Dumps;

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
    [InlineData("redis-6.2", "refused:stream", "A stream is not supported.")]
    [InlineData("redis-8.8", "refused:stream", "A stream is not supported.")]
    [InlineData("redis-8.8", "refused:array", "An array is not supported.")]
    [InlineData("redis-8.8", "refused:module", "The module type 'vectorset' is not supported.")]
    [InlineData("redis-7.4", "refused:fields:small", "A field of the hash has an expiry")]
    [InlineData("redis-8.8", "refused:fields:table", "A field of the hash has an expiry")]
    [InlineData("valkey-9.1", "refused:fields:table", "A field of the hash has an expiry")]
    public void A_payload_that_cannot_be_stored_is_refused_with_the_reason(string server, string name, string reason)
    {
        var (answer, held) = Restore(new RedisDump(server).Keys.Single(key => key.Name == name).Payload, At);
        Assert.StartsWith($"-ERR {reason}", Resp.Of(answer), StringComparison.Ordinal);
        Assert.False(held.Exists);
    }

    [Theory]
    [InlineData("redis-7.4", "string", true)]
    [InlineData("redis-7.4", "hash:persisted:small", false)]
    [InlineData("redis-8.8", "string", false)]
    [InlineData("valkey-9.1", "string", false)]
    public void A_payload_that_an_older_node_refuses_waits_for_cluster_version_4(string server, string name, bool isRestored)
    {
        var (answer, held) = Restore(
            new RedisDump(server).Keys.First(key => key.Name == name).Payload, At with { Level = ClusterVersion.Objects });
        Assert.Equal((isRestored, !isRestored), (held.Exists, answer == CommandErrors.NotYet));
    }

    private static (Reply Answer, KeyValue Held) Restore(byte[] payload, CommandContext at)
    {
        var keys = new TestKeys();
        return (keys.Run(new Invocation("RESTORE", [TestKeys.Bytes("k"), TestKeys.Bytes("0"), payload]), at), keys["k"]);
    }
}
