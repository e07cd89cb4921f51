using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>Tests what follows when a fallback's retirement round succeeds, is refused or times out.</summary>
public sealed class RetirementOutcomesSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly NodeId Primary = new(1, 1);
    private static readonly Dot Minted = new(new Incarnation(new NodeId(1, 2), 1), 2);
    private static readonly VersionVector Origins = VersionVector.Of(Minted);
    private static readonly BucketKey Copy = new(BucketName.Default, Key.Of("copy"));

    private readonly RecordingReplicaHost _host = new(ReplicaMeta.StandIn with { Origins = Origins })
    {
        OtherPrimaries = [Primary],
    };

    private AntiEntropySettings Settings => NodeSettings.Read(Sys.Settings.Config).AntiEntropy;

    [Fact]
    public void A_successful_round_releases_its_drops_at_once()
    {
        BeginRound(seenByPrimary: Origins);

        ExpectMsg<HintActor.CopyRetired>();
    }

    [Fact]
    public void A_primary_whose_incarnation_has_ended_since_the_round_began_refuses_the_dots()
    {
        var primary = new RecordingReplicaHost();
        var ended = new Incarnation(primary.Self, 1);
        var adopt = new ReplicaProtocol.AdoptOrigins(primary.Replica.Fence, primary.Partition, ended, Origins);

        new ReplicaRetirement(primary, Settings).OnAdopt(adopt, TestActor);

        Assert.Equal(Refusal.NotReady, ExpectMsg<ReplicaProtocol.ReplicaRefused>().Refusal);
    }

    [Fact]
    public void A_state_that_is_read_after_its_round_has_timed_out_is_not_sent()
    {
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Minted, "value"u8.ToArray()));
        BeginRound(seenByPrimary: VersionVector.Empty);
        _host.OnListed!([new KeyHash(Copy, 1)]);

        _host.LastTimer.Action();
        CompleteRead(ReadReply.Found(state, provisional: true));

        Assert.IsType<ReplicaProtocol.AskSeen>(Assert.Single(_host.Sent));
    }

    [Fact]
    public void A_round_fails_if_a_listed_key_has_become_unreadable()
    {
        BeginRound(seenByPrimary: VersionVector.Empty);
        _host.OnListed!([new KeyHash(Copy, 1)]);

        CompleteRead(ReadReply.Unreadable);

        Assert.IsType<ReplicaProtocol.AskSeen>(Assert.Single(_host.Sent));
        Assert.Equal(Settings.RetryAfter, _host.LastTimer.After);
    }

    [Fact]
    public void A_late_acknowledgment_takes_no_state_from_the_next_round()
    {
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Minted, "value"u8.ToArray()));
        KeyHash[] listed = [new(Copy, 1), new(Copy with { Key = Key.Of("other") }, 1)];
        BeginRound(seenByPrimary: VersionVector.Empty);
        _host.OnListed!(listed);
        CompleteRead(ReadReply.Found(state, provisional: true));
        var onLateReply = _host.OnReply!;

        // The first timer ends the round, and the second begins the next.
        _host.LastTimer.Action();
        _host.LastTimer.Action();
        _host.OnReply!(new ReplicaProtocol.SeenReply(Primary, _host.Partition, new Incarnation(Primary, 1), VersionVector.Empty));
        _host.OnListed!(listed);
        onLateReply(new ReplicaProtocol.ReplicaStored(Primary, Durable: true));

        Assert.Single(_host.Calls);
    }

    [Fact]
    public void A_drop_that_waits_for_a_minted_write_to_be_stored_discards_no_pending_request()
    {
        var host = new RecordingReplicaHost(ReplicaMeta.StandIn) { OtherPrimaries = [Primary] };
        var write = new WriteRequest { Value = new byte[1], Mode = WriteMode.Overwrite };
        host.Replica.OnCoordinate(new CallId(1), host.Replica.Fence, Copy, write, Primary, host.Now, host.Effects);
        host.Replica.OnLoaded(Copy, LoadResult.Absent, host.Now, host.Effects);
        host.Replica.OnIncarnationBegun(Minted.Incarnation, leaseEnd: 100, host.Now, host.Effects);
        host.Ask(Primary, new ReplicaProtocol.AskSeen(host.Replica.Fence, host.Partition), _ => { });

        new ReplicaRetirement(host, Settings).Drop(new ReplicaMessages.DropCopy(host.Partition, Copy, Hash: 1), TestActor);

        Assert.NotNull(host.OnReply);
        Assert.Single(host.Sent);
        Assert.Equal(Settings.RetryAfter, host.LastTimer.After);
    }

    private void BeginRound(VersionVector seenByPrimary)
    {
        new ReplicaRetirement(_host, Settings).Drop(new ReplicaMessages.DropCopy(_host.Partition, Copy, Hash: 1), TestActor);
        _host.OnReply!(new ReplicaProtocol.SeenReply(Primary, _host.Partition, new Incarnation(Primary, 1), seenByPrimary));
    }

    private void CompleteRead(ReadReply reply) => _host.Calls.Dequeue()(new ReplicaEffect.Answered(CallId.None, reply));
}
