using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>A fallback hands the dots that it has minted to a primary before it drops a copy.</summary>
public sealed class ReplicaRetirementSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly NodeId Primary = new(1, 1);
    private static readonly Dot Minted = new(new Incarnation(new NodeId(1, 2), 1), 2);
    private static readonly BucketKey First = new(BucketName.Default, Key.Of("first"));
    private static readonly BucketKey Second = new(BucketName.Default, Key.Of("second"));

    private AntiEntropySettings Settings => NodeSettings.Read(Sys.Settings.Config).AntiEntropy;

    [Fact]
    public void A_primary_adopts_the_dots_once_it_has_stored_their_writes()
    {
        var host = ListOnFallback(First, Second);
        StorePushed(host);
        StorePushed(host);

        Assert.Equal(VersionVector.Of(Minted), Assert.IsType<ReplicaProtocol.AdoptOrigins>(host.Sent[^1]).Origins);
    }

    /// <summary>With the dot under its watermarks, the primary would drop another fallback's copy as reaped.</summary>
    [Fact]
    public void No_primary_adopts_the_dot_of_a_write_that_the_listing_could_not_read()
    {
        var host = AwaitListingOnFallback();
        host.Replica.OnDamageFound(First, host.Effects);
        host.OnListed!([]);

        Assert.IsType<ReplicaProtocol.AskSeen>(Assert.Single(host.Sent));
    }

    [Fact]
    public void No_primary_adopts_dots_after_a_listing_that_known_damage_has_cut_short()
    {
        var host = AwaitListingOnFallback();
        host.OnListed!(null);

        Assert.IsType<ReplicaProtocol.AskSeen>(Assert.Single(host.Sent));
        Assert.Equal(Settings.RetryAfter, host.LastTimer.After);
    }

    [Fact]
    public void The_timeout_of_a_round_begins_again_with_each_stored_write()
    {
        var host = ListOnFallback(First, Second);
        var timersBefore = host.TimersStarted;
        StorePushed(host);

        Assert.Equal((timersBefore + 1, Settings.Timeout), (host.TimersStarted, host.LastTimer.After));
    }

    /// <summary>A former primary has the whole partition, whose scan may take minutes.</summary>
    [Fact]
    public void The_timeout_of_a_round_begins_again_with_each_step_of_its_listing()
    {
        var host = AwaitListingOnFallback();
        var timersBefore = host.TimersStarted;
        host.OnListingProgress!();

        Assert.Equal((timersBefore + 1, Settings.Timeout), (host.TimersStarted, host.LastTimer.After));
    }

    [Fact]
    public void A_primary_does_not_repeat_a_drop()
    {
        var host = new RecordingReplicaHost(ReplicaMeta.New with { Origins = VersionVector.Of(Minted) });
        Drop(host);
        host.Calls.Dequeue()(new ReplicaEffect.Answered(CallId.None, ReadReply.NotFound));

        Assert.Equal(0, host.TimersStarted);
    }

    private static void StorePushed(RecordingReplicaHost host)
    {
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Minted, "value"u8.ToArray()));
        host.Calls.Dequeue()(new ReplicaEffect.Answered(CallId.None, ReadReply.Found(state, provisional: true)));
        host.OnReply!(new ReplicaProtocol.ReplicaStored(Primary, Durable: true));
    }

    private RecordingReplicaHost ListOnFallback(params BucketKey[] keys)
    {
        var host = AwaitListingOnFallback();
        host.OnListed!([.. keys.Select(key => new KeyHash(key, 1))]);
        return host;
    }

    private RecordingReplicaHost AwaitListingOnFallback()
    {
        var meta = ReplicaMeta.StandIn with { Origins = VersionVector.Of(Minted) };
        var host = new RecordingReplicaHost(meta) { OtherPrimaries = [Primary] };
        Drop(host);
        host.OnReply!(new ReplicaProtocol.SeenReply(Primary, host.Partition, new Incarnation(Primary, 1), VersionVector.Empty));
        return host;
    }

    private void Drop(RecordingReplicaHost host) =>
        new ReplicaRetirement(host, Settings).Drop(new ReplicaMessages.DropCopy(host.Partition, First, Hash: 1), TestActor);
}
