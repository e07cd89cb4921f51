using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Node.Tests.Disk;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>Which exchanges may make a new primary complete.</summary>
public sealed class FillExchangeSpec
{
    private static readonly NodeId Peer = new(1, 1);
    private static readonly BucketKey Reaped = new(BucketName.Default, Key.Of("reaped"));
    private static readonly Dot Write = new(new Incarnation(Peer, 1), 1);
    private static readonly Dot Own = new(new Incarnation(new NodeId(1, 2), 1), 1);
    private static readonly SiblingSet Stale = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Write, new byte[1]));
    private static readonly SeenClaim Claim = new(VersionVector.Of(Write), VersionVector.Empty);

    private static readonly ExchangeMessage NoSums = new ExchangeMessage.Sums(Level: 0, Parents: [0], new ulong[HashTree.Fanout]);

    private ExchangeEnd? _outcome;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_primary_answers_an_exchange_but_does_not_count_it(bool isNew)
    {
        var host = new RecordingReplicaHost(ReplicaMeta.ToBeFilled) { IsUnfilled = isNew };
        var exchanges = ExchangesOf(host);

        exchanges.OnStep(StepOf(new ExchangeMessage.Open(host.ExchangeEpoch, 1, 0, Claim) { Step = 1 }));
        exchanges.OnStep(StepOf(new ExchangeMessage.Complete { Step = 2, Responder = 1 }));

        Assert.IsType<ExchangeMessage.Opened>(LastSent(host));
        Assert.Equal(!isNew, host.Replica.Meta.IsWhole);
        Assert.Equal(!isNew, host.Replica.Meta.Watermarks.Covers(Write));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_complete_replica_is_the_source_of_a_fill(bool isWhole)
    {
        var host = new RecordingReplicaHost(ReplicaMeta.New with { IsWhole = isWhole });
        var open = new ExchangeMessage.Open(host.ExchangeEpoch, 1, 0, Claim) { Step = 1, IsFill = true };

        ExchangesOf(host).OnStep(StepOf(open));

        Assert.Equal(isWhole, LastSent(host) is ExchangeMessage.Opened);
    }

    [Fact]
    public void A_fill_ends_only_when_a_reaped_key_is_removed()
    {
        var host = FillUntilTheRemoval();
        Assert.Null(_outcome);
        Assert.False(host.Replica.Meta.IsWhole);

        host.Calls.Dequeue()(new ReplicaEffect.Stored(CallId.None, Held: null));

        Assert.Equal(ExchangeEnd.Complete, _outcome);
        Assert.True(host.Replica.Meta.IsWhole);
    }

    [Fact]
    public void A_fill_fails_if_a_reaped_key_cannot_be_removed()
    {
        var host = FillUntilTheRemoval();

        host.Calls.Dequeue()(new ReplicaEffect.Refused(CallId.None, Refusal.Busy, RingEpoch.First));

        Assert.Equal(ExchangeEnd.Failed, _outcome);
        Assert.False(host.Replica.Meta.IsWhole);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fill_removes_a_reaped_version_and_keeps_a_write_that_has_joined_it(bool hasJoined)
    {
        var later = Write with { Counter = 2 };
        var held = hasJoined ? Stale.Update(VersionVector.Empty, Sibling.OfValue(later, new byte[1])) : Stale;
        var host = FillUntilTheRemoval();

        host.Replica.OnLoaded(Reaped, new LoadResult(held), host.Now, host.Effects);

        var stored = Assert.Single(host.Effects.OfType<ReplicaEffect.Store>()).Set;
        Assert.False(stored.Contains(Write));
        Assert.Equal(hasJoined, stored.Contains(later));
    }

    [Fact]
    public void A_fill_sends_its_source_no_state_and_no_claim()
    {
        var host = FillUntilTheRemoval();
        host.Calls.Dequeue()(new ReplicaEffect.Stored(CallId.None, Held: null));

        var steps = host.Sent.Select(message => Assert.IsType<ReplicaProtocol.ExchangeStep>(message).Step).ToList();
        Assert.Equal(SeenClaim.None, Assert.IsType<ExchangeMessage.Open>(steps[0]).SeenClaim);
        Assert.DoesNotContain(steps, step => step is ExchangeMessage.Push);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_failed_push_only_the_initiator_raises_its_watermarks_unless_it_is_a_new_primary(bool isNew)
    {
        var host = HostWithOneKey(isNew);
        var exchanges = ExchangesOf(host);
        exchanges.Begin(new(RecordingReplicaHost.OnlyPartition, Peer, Session: 1));
        Answer(exchanges, host, new ExchangeMessage.Opened(Depth: 1, Root: 0, Claim));
        Answer(exchanges, host, NoSums);
        host.LastTimer.Action();
        Answer(exchanges, host, NoSums);
        Answer(exchanges, host, new ExchangeMessage.Listed([], Missing: [0], Through: null));
        host.Calls.Dequeue()(new ReplicaEffect.Answered(CallId.None, ReadReply.Found(Stale, provisional: true)));

        Answer(exchanges, host, new ExchangeMessage.Failed());
        Answer(exchanges, host, new ExchangeMessage.Pulled([], Rest: []));

        Assert.Equal(!isNew, host.Replica.Meta.Watermarks.Covers(Write));
        Assert.IsNotType<ExchangeMessage.Complete>(LastSent(host));
        Assert.Equal(ExchangeEnd.Failed, Assert.Single(host.Published.OfType<ReplicaExchanges.Ended>()).Outcome);
    }

    [Fact]
    public void A_fill_does_not_begin_without_a_link_and_ends_when_its_link_closes()
    {
        var host = new RecordingReplicaHost(ReplicaMeta.ToBeFilled);
        var exchanges = ExchangesOf(host);
        exchanges.BeginFill(Peer, outcome => _outcome = outcome);
        Assert.Equal(ExchangeEnd.Failed, _outcome);
        Assert.Empty(host.Sent);

        _outcome = null;
        host.OtherPrimaries = [Peer];
        exchanges.BeginFill(Peer, outcome => _outcome = outcome);
        exchanges.OnMessagesLost(new NodeId(3, 3));
        Assert.Null(_outcome);
        exchanges.OnMessagesLost(Peer);
        Assert.Equal(ExchangeEnd.Failed, _outcome);
    }

    [Fact]
    public void A_source_that_has_ended_an_exchange_declines_its_pending_and_its_next_request()
    {
        var host = new RecordingReplicaHost();
        var exchanges = ExchangesOf(host);
        exchanges.OnStep(StepOf(new ExchangeMessage.Open(host.ExchangeEpoch, 1, 0, Claim) { Step = 1, IsFill = true }));
        exchanges.OnStep(StepOf(new ExchangeMessage.Pull([Reaped]) { Step = 2, Responder = 1 }));

        exchanges.EndAll();
        Assert.Equal(2, Assert.IsType<ExchangeMessage.Declined>(LastSent(host)).Step);

        exchanges.OnStep(StepOf(new ExchangeMessage.Pull([Reaped]) { Step = 3, Responder = 1 }));
        Assert.Equal(3, Assert.IsType<ExchangeMessage.Declined>(LastSent(host)).Step);
    }

    [Fact]
    public void A_source_that_learns_of_lost_messages_declines_its_pending_request()
    {
        var host = new RecordingReplicaHost();
        var exchanges = ExchangesOf(host);
        exchanges.OnStep(StepOf(new ExchangeMessage.Open(host.ExchangeEpoch, 1, 0, Claim) { Step = 1, IsFill = true }));
        exchanges.OnStep(StepOf(new ExchangeMessage.Pull([Reaped]) { Step = 2, Responder = 1 }));

        exchanges.OnMessagesLost(Peer);

        Assert.Equal(2, Assert.IsType<ExchangeMessage.Declined>(LastSent(host)).Step);
    }

    [Fact]
    public void Abandoned_repairs_neither_block_nor_end_a_fill()
    {
        var host = new RecordingReplicaHost();
        var exchanges = ExchangesOf(host);
        var open = new ExchangeMessage.Open(host.ExchangeEpoch, 1, 0, Claim) { Step = 1 };
        for (ulong session = 2; session < 100; session++) exchanges.OnStep(StepOf(open) with { Session = session });

        exchanges.OnStep(StepOf(open with { IsFill = true }));
        Assert.IsType<ExchangeMessage.Opened>(LastSent(host));
        exchanges.OnStep(StepOf(open) with { Session = 100 });
        exchanges.OnStep(StepOf(new ExchangeMessage.GetSums(0, [0]) { Step = 2, Responder = 1 }));

        Assert.IsType<ExchangeMessage.Sums>(LastSent(host));
        Assert.Equal(98, host.Published.OfType<ReplicaExchanges.Ended>().Count());
    }

    private static ReplicaExchanges ExchangesOf(RecordingReplicaHost host) =>
        new(host, NodeSettings.Read(TestNodes.ConfigOf(TestNodes.Alone)).AntiEntropy);

    private static ReplicaProtocol.ExchangeStep StepOf(ExchangeMessage message) =>
        new(Peer, RecordingReplicaHost.OnlyPartition, Session: 1, message);

    private static ExchangeMessage LastSent(RecordingReplicaHost host) => ((ReplicaProtocol.ExchangeStep)host.Sent[^1]).Step;

    private static void Answer(ReplicaExchanges exchanges, RecordingReplicaHost host, ExchangeMessage reply) =>
        exchanges.OnStep(StepOf(reply with { Step = LastSent(host).Step }));

    private static RecordingReplicaHost HostWithOneKey(bool isNew)
    {
        var host = new RecordingReplicaHost(ReplicaMeta.ToBeFilled with { Origins = VersionVector.Of(Own) })
        {
            IsUnfilled = isNew, Leaves = [new KeyHash(Reaped, Stale.Hash)], Pace = new BackgroundPace(new PaceClock()),
            OtherPrimaries = [Peer],
        };
        host.Replica.Tree.Update(Token.Of(Reaped), before: 0, Stale.Hash);
        return host;
    }

    /// <summary>The replica has one key, which its source has reaped.</summary>
    private RecordingReplicaHost FillUntilTheRemoval()
    {
        var host = HostWithOneKey(isNew: true);
        var exchanges = ExchangesOf(host);
        exchanges.BeginFill(Peer, outcome => _outcome = outcome);
        Answer(exchanges, host, new ExchangeMessage.Opened(Depth: 1, Root: 0, Claim));
        Answer(exchanges, host, NoSums);
        Answer(exchanges, host, new ExchangeMessage.Listed([], Missing: [0], Through: null));
        Answer(exchanges, host, new ExchangeMessage.Pulled([], Rest: []));
        return host;
    }
}
