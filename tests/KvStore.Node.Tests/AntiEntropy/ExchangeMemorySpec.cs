using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Settings;
using KvStore.Node.Tests.Disk;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>Two exchanges with one peer need a state that fills the window, so the second must wait for the first.</summary>
public sealed class ExchangeMemorySpec : ActorSpec
{
    private const int StateBytes = 1 << 20;

    private static readonly NodeId Peer = new(1, 1);
    private static readonly BucketKey Large = new(BucketName.Default, Key.Of("large"));

    private readonly RecordingReplicaHost _host = new()
    {
        Leaves = [new KeyHash(Large, 1)],
        Sizes = [StateBytes],
        OtherPrimaries = [Peer],
        Windows = new(() => StateBytes, TimeSpan.MaxValue),
        Pace = new(new PaceClock()),
    };

    private readonly ReplicaExchanges _exchanges;

    public ExchangeMemorySpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        _exchanges = new ReplicaExchanges(_host, NodeSettings.Read(Sys.Settings.Config).AntiEntropy);
        for (ulong session = 1; session <= 2; session++)
        {
            // A second exchange of the same kind would end the first.
            var open = new ExchangeMessage.Open(_host.Replica.ConfirmedFence, 1, 0, _host.Replica.SeenClaim);
            Receive(session, step: 1, open with { IsFill = session == 1 });
            Receive(session, step: 2, new ExchangeMessage.GetKeys(1, [0], KeyRange.All, Most: 10, Marks: []));
        }
    }

    [Fact]
    public void A_source_reads_more_only_when_the_peer_has_stored_what_was_sent()
    {
        Receive(session: 1, step: 3, new ExchangeMessage.Pull([Large]));
        Receive(session: 2, step: 3, new ExchangeMessage.Pull([Large]));
        CompleteOnlyCall(new ReplicaEffect.Answered(CallId.None, ReadReply.NotFound));
        Assert.IsType<ExchangeMessage.Pulled>(Assert.IsType<ReplicaProtocol.ExchangeStep>(_host.Sent[^1]).Step);
        Assert.Empty(_host.Granted);

        Receive(session: 1, step: 4, new ExchangeMessage.GetSums(0, [0]));

        Assert.Single(_host.Granted)();
        Assert.Single(_host.Calls);
    }

    [Fact]
    public void A_peer_that_has_abandoned_an_exchange_delays_the_others_only_for_seconds()
    {
        Receive(session: 1, step: 3, new ExchangeMessage.Pull([Large]));
        Receive(session: 2, step: 3, new ExchangeMessage.Pull([Large]));
        CompleteOnlyCall(new ReplicaEffect.Answered(CallId.None, ReadReply.NotFound));

        Assert.Equal(TimeSpan.FromSeconds(5), _host.LastTimer.After);
        _host.LastTimer.Action();

        Assert.Single(_host.Granted);
    }

    [Fact]
    public void The_queued_exchanges_of_a_peer_that_is_gone_read_nothing()
    {
        var earlier = _host.Reserve(Peer, StateBytes, () => { });
        Receive(session: 1, step: 3, new ExchangeMessage.Pull([Large]));
        Receive(session: 2, step: 3, new ExchangeMessage.Pull([Large]));
        _host.OtherPrimaries = [];

        earlier.Release();
        while (_host.Granted.TryDequeue(out var granted)) granted();

        Assert.Empty(_host.Calls);
        Assert.False(_host.Reserve(Peer, StateBytes, () => { }).WasQueued);
    }

    [Fact]
    public void A_push_waits_while_another_loads_large_local_states()
    {
        var push = new ExchangeMessage.Push([new KeyState(Large, SiblingSet.Empty)]);
        Receive(session: 1, step: 3, push);
        Receive(session: 2, step: 3, push);
        Assert.Empty(_host.Granted);

        CompleteOnlyCall(new ReplicaEffect.Answered(CallId.None, ReadReply.NotFound));

        Assert.Single(_host.Granted)();
        Assert.Single(_host.Calls);
    }

    [Fact]
    public void Exchanges_that_end_free_the_window()
    {
        Receive(session: 1, step: 3, new ExchangeMessage.Pull([Large]));
        Receive(session: 2, step: 3, new ExchangeMessage.Pull([Large]));

        _exchanges.EndAll();

        Assert.False(_host.Reserve(Peer, StateBytes, () => { }).WasQueued);
    }

    private void CompleteOnlyCall(ReplicaEffect result)
    {
        Assert.Single(_host.Calls);
        _host.Calls.Dequeue()(result);
    }

    private void Receive(ulong session, int step, ExchangeMessage message) =>
        _exchanges.OnStep(new(Peer, _host.Partition, session, message with { Step = step, Responder = 1 }));
}
