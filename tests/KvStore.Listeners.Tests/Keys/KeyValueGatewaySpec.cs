using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Keys;

/// <summary>Tests how a listener interprets a coordinator's replies. The test plays the coordinator.</summary>
public sealed class KeyValueGatewaySpec : ActorSpec
{
    private static readonly BucketKey Fruit = new(BucketName.Default, Key.Of("fruit"));
    private static readonly TimeSpan Patience = HangGuard.Timeout;

    [Theory]
    [InlineData(Refusal.Unreachable)]
    [InlineData(Refusal.StaleEpoch)]
    internal async Task A_write_that_was_lost_in_flight_is_retried_with_the_same_id(Refusal refusal)
    {
        var gateway = Gateway();
        var put = gateway.Put(Fruit, new byte[] { 1 });
        var asked = gateway.Ask(put, default);

        Respond(put, RequestResult.Unknown, PutReason.Refused, refusal);
        Respond(put, RequestResult.Done, PutReason.None, Refusal.None);
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(await asked).Result);
    }

    [Fact]
    public async Task A_write_that_may_have_been_applied_is_not_reported_as_not_done()
    {
        var gateway = Gateway();
        var put = gateway.Put(Fruit, new byte[] { 1 });
        var asked = gateway.Ask(put, default);

        Respond(put, RequestResult.Unknown, PutReason.Refused, Refusal.StaleEpoch);
        ExpectMsg<ClientProtocol.Put>(Patience);
        LastSender.Tell(new ClientProtocol.Busy(put.Request));
        Respond(put, RequestResult.NotDone, PutReason.Refused, Refusal.Unreachable);
        Assert.Equal(RequestResult.Unknown, Assert.IsType<ClientProtocol.PutDone>(await asked).Result);
    }

    [Fact]
    public async Task A_write_is_marked_as_resent_once_it_may_have_been_applied()
    {
        var gateway = Gateway();
        var put = gateway.Put(Fruit, new byte[] { 1 });
        var asked = gateway.Ask(put, default);

        var first = Respond(put, RequestResult.NotDone, PutReason.Refused, Refusal.Unreachable);
        var second = Respond(put, RequestResult.Unknown, PutReason.Refused, Refusal.Unreachable);
        var third = Respond(put, RequestResult.Done, PutReason.None, Refusal.None);
        await asked;
        Assert.Equal((TimeSpan.Zero, TimeSpan.Zero), (first.SinceFirstAttempt, second.SinceFirstAttempt));
        Assert.True(third.SinceFirstAttempt >= put.Budget);
    }

    [Fact]
    public async Task A_write_is_sent_at_most_three_times()
    {
        var gateway = Gateway();
        var put = gateway.Put(Fruit, new byte[] { 1 });
        var asked = gateway.Ask(put, default);

        for (var i = 0; i < 3; i++) Respond(put, RequestResult.NotDone, PutReason.Refused, Refusal.Unreachable);
        Assert.Equal(RequestResult.NotDone, Assert.IsType<ClientProtocol.PutDone>(await asked).Result);
        ExpectNoMsg(0);
    }

    [Fact]
    public async Task A_write_that_failed_otherwise_is_not_retried()
    {
        var gateway = Gateway();
        var put = gateway.Put(Fruit, new byte[] { 1 });
        var asked = gateway.Ask(put, default);

        Respond(put, RequestResult.Unknown, PutReason.Timeout, Refusal.None);
        Assert.Equal(RequestResult.Unknown, Assert.IsType<ClientProtocol.PutDone>(await asked).Result);
        ExpectNoMsg(0);
    }

    [Fact]
    public void A_script_that_runs_in_the_listener_is_not_stopped_by_a_pause_of_the_machine()
    {
        var readings = 0;
        var gateway = Gateway(ListenerRuntime.Machine with { CoarseClock = () => TimeSpan.FromMinutes(readings++) });
        var script = new Invocation("EVAL", ["for i = 1, 1e4 do end return 1"u8.ToArray(), "0"u8.ToArray()]);
        Assert.True(CommandTable.TryParse(script, out var command, out _));
        Assert.IsType<Reply.Integer>(new KeyValues().Run(command, script, gateway.CurrentContext()));
        Assert.IsType<Reply.Error>(new KeyValues().Run(command, script, gateway.CurrentContext() with { ProcessorTime = null }));
    }

    private ClientProtocol.Put Respond(ClientProtocol.Put put, RequestResult result, PutReason reason, Refusal refusal)
    {
        var attempt = ExpectMsg<ClientProtocol.Put>(Patience);
        Assert.Equal(put.Request, attempt.Request);
        LastSender.Tell(new ClientProtocol.PutDone(put.Request, result, reason, refusal, default, Dot: null));
        return attempt;
    }

    private KeyValueGateway Gateway(ListenerRuntime? runtime = null)
    {
        var config = TestNodes.ConfigOf("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        return new KeyValueGateway(TestActor, NodeSettings.Read(config), runtime: runtime);
    }
}
