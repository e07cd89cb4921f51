using System.Net;
using KvStore.Core.Overload;

namespace KvStore.Listeners.Tests.Limits;

public sealed class UnreadRepliesSpec(LimitedNode node) : IClassFixture<LimitedNode>
{
    [Fact]
    [Trait("Run", "Release")]
    public async Task Replies_that_the_client_has_not_read_hold_no_admission()
    {
        node.Redis("default", ["SET", "k", new string('v', LimitedNode.Limit)]);
        using var client = new RespConnection(new IPEndPoint(IPAddress.Loopback, node.RedisPort));
        for (var i = 0; i < 16 * AdmissionLimit.Initial; i++) client.Write("GET", "k");
        client.Write("DEL", "k");
        client.Flush();

        await HangGuard.Until(() => node.Redis("default", ["EXISTS", "k"]) == ":0\r\n", "the last command has run");
    }
}
