using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Wire;

namespace KvStore.Node.Tests.Memory;

public sealed class LargeCommandSpec
{
    private const int ValueBytes = 4_000_000;

    private readonly RequestMemory _node = RequestMemory.OfNode(10 << 20);
    private TimeSpan _now;

    [Fact]
    public void A_leader_starts_the_commands_of_one_large_value_and_returns_the_others_to_their_ports()
    {
        ValuesInUse.Use[] started = [Reserve("a").Use!, Reserve("a").Use!];
        foreach (var use in started)
        {
            var refusal = Assert.IsType<ClientProtocol.CommandDone>(Reserve("b").Refusal);
            Assert.Equal((null, null), Reserve("b", ReplyShortage.In(refusal.Answer)!.Value.NextLimit));
            _node.InUse.End(use);
        }
        Assert.NotNull(Reserve("b").Use);
        _now = TimeSpan.FromMinutes(1);
        Assert.NotNull(Reserve("c").Use);
    }

    [Fact]
    public void Clients_that_cannot_wait_are_refused_beyond_the_share()
    {
        Assert.NotNull(Reserve("a", replyLimit: 0).Use);
        Assert.NotNull(Reserve("b", replyLimit: 0).Use);
        Assert.IsType<ClientProtocol.Busy>(Reserve("c", replyLimit: 0).Refusal);
        Assert.Equal((null, null), Reserve("c", replyLimit: 0, bytes: 100));
    }

    private (IWireMessage? Refusal, ValuesInUse.Use? Use) Reserve(
        string name, int replyLimit = RequestMemory.MaxFirstReplyBytes, int bytes = ValueBytes)
    {
        var key = new BucketKey(BucketName.Default, Key.Of(name));
        _node.LargeValues.Record(key, bytes);
        var request = new ClientProtocol.RunCommand(default, key, new[] { InvocationFormat.Command }, TimeSpan.FromSeconds(5));
        var refusal = LargeCommand.Reserve(_node, request with { ReplyLimit = replyLimit }, _now, out var use);
        return (refusal, use);
    }
}
