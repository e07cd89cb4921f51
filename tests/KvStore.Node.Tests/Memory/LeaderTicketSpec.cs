using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Gossip;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Settings;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Memory;

/// <summary>Tests which commands on large values a leader admits, and what their tickets release.</summary>
public sealed class LeaderTicketSpec : ActorSpec
{
    private const int ValueBytes = 4_000_000;

    private readonly LeaderGate _gate = new(RequestMemory.OfNode(10 << 20));
    private readonly CommandPacer _pacer;
    private TimeSpan _now;

    public LeaderTicketSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var context = new RequestContext(
            new CurrentRing(), TestActor, new Peers("kv", settings.Id), TestActor, new CurrentReachability(), settings.Timeouts,
            ContextSigner.Of(settings.Cluster, StaticRing.Of(settings)), new BallotSource(settings.Id, 1))
        {
            Hints = TestActor,
            AntiEntropy = TestActor,
            Requests = new RequestCounters(),
            Alarms = new Alarms(Sys.Scheduler),
            Clock = NodeClock.Get(Sys),
            LeaderGate = _gate,
        };
        _pacer = new CommandPacer(context, TestActor, start: _ => Assert.Fail("No command waits for a turn."));
    }

    [Fact]
    public void A_leader_starts_the_commands_of_one_large_value_and_returns_the_others_to_their_ports()
    {
        RequestEnvelope[] started = [Admit("a")!.Value, Admit("a")!.Value];
        foreach (var command in started)
        {
            Assert.Null(Admit("b"));
            var shortage = ReplyShortage.In(ExpectMsg<ClientProtocol.CommandDone>().Answer)!.Value;
            Assert.NotNull(Admit("b", shortage.NextLimit));
            command.Reply("reply");
            ExpectMsg("reply");
        }

        Assert.NotNull(Admit("b"));
    }

    [Fact]
    public void Clients_that_cannot_wait_are_refused_beyond_the_share()
    {
        Assert.NotNull(Admit("a", replyLimit: 0));
        Assert.NotNull(Admit("b", replyLimit: 0));

        Assert.Null(Admit("c", replyLimit: 0));
        ExpectMsg<ClientProtocol.Busy>();
        Assert.NotNull(Admit("c", replyLimit: 0, bytes: 100));
    }

    [Fact]
    public void An_overdue_ticket_loses_everything_and_its_late_reply_releases_nothing_of_others()
    {
        var overdue = HoldEverything("a");
        _now = TimeSpan.FromMinutes(1);

        Assert.NotNull(Admit("b"));
        Assert.Equal(0, _gate.Memory.Held);
        overdue.OnReply("late");

        Assert.Null(Admit("a"));
    }

    [Fact]
    public void The_reply_releases_everything_but_a_write_that_is_still_being_replicated()
    {
        var ticket = HoldEverything("a");
        var next = new LeaderTicket(_gate, TimeSpan.MaxValue);
        var replication = ticket.SplitOffWork();

        ticket.OnReply("reply");
        Assert.Equal(ValueBytes, _gate.Memory.Held);
        Assert.False(_gate.IsInUse(KeyOf("a")));
        Assert.False(next.TryBecomeWriter(KeyOf("a")));

        replication.Release();
        Assert.Equal(0, _gate.Memory.Held);
        Assert.True(next.TryBecomeWriter(KeyOf("a")));
    }

    private static BucketKey KeyOf(string name) => new(BucketName.Default, Key.Of(name));

    private LeaderTicket HoldEverything(string name)
    {
        var ticket = Admit(name)!.Value.Ticket!;
        Assert.True(ticket.TryAddRead(ValueBytes, _now));
        Assert.True(ticket.TryBecomeWriter(KeyOf(name)));
        Assert.True(ticket.TrySetWork(ValueBytes, _now));
        return ticket;
    }

    private RequestEnvelope? Admit(string name, int replyLimit = RequestMemory.MaxFirstReplyBytes, int bytes = ValueBytes)
    {
        var key = KeyOf(name);
        _gate.Memory.LargeValues.Record(key, bytes);
        var invocation = InvocationCodec.Encode(new Invocation("GETDEL", [key.Key.Memory]));
        var run = new ClientProtocol.RunCommand(default, key, invocation, TimeSpan.FromSeconds(5)) { ReplyLimit = replyLimit };
        return _pacer.Admit(new RequestEnvelope(run, RequestOrigin.Client, TestActor), _now);
    }
}
