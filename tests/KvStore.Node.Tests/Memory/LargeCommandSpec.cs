using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Wire;

namespace KvStore.Node.Tests.Memory;

public sealed class LargeCommandSpec : ActorSpec
{
    private const int ValueBytes = 4_000_000;

    private readonly RequestMemory _node = RequestMemory.OfNode(10 << 20);
    private TimeSpan _now;

    [Fact]
    public void A_leader_starts_the_commands_of_one_large_value_and_returns_the_others_to_their_ports()
    {
        IActorRef[] started = [Admit("a")!, Admit("a")!];
        foreach (var command in started)
        {
            Assert.Null(Admit("b"));
            var shortage = ReplyShortage.In(ExpectMsg<ClientProtocol.CommandDone>().Answer)!.Value;
            Assert.Same(TestActor, Admit("b", shortage.NextLimit));
            command.Tell("reply");
            ExpectMsg("reply");
        }
        Assert.NotNull(Admit("b"));
        _now = TimeSpan.FromMinutes(1);
        Assert.NotNull(Admit("c"));
    }

    [Fact]
    public void Clients_that_cannot_wait_are_refused_beyond_the_share()
    {
        Assert.NotNull(Admit("a", replyLimit: 0));
        Assert.NotNull(Admit("b", replyLimit: 0));
        Assert.Null(Admit("c", replyLimit: 0));
        ExpectMsg<ClientProtocol.Busy>();
        Assert.Same(TestActor, Admit("c", replyLimit: 0, bytes: 100));
    }

    private IActorRef? Admit(string name, int replyLimit = RequestMemory.MaxFirstReplyBytes, int bytes = ValueBytes)
    {
        var key = new BucketKey(BucketName.Default, Key.Of(name));
        _node.LargeValues.Record(key, bytes);
        var request = new ClientProtocol.RunCommand(default, key, new[] { InvocationFormat.Command }, TimeSpan.FromSeconds(5));
        return LargeCommand.Admit(_node, request with { ReplyLimit = replyLimit }, TestActor, _now);
    }
}
