using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Node.Tests.Disk;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>Work started in a replica completes even if the replica or storage restarts.</summary>
public sealed class InterruptedExchangeSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly PartitionId Partition = RecordingReplicaHost.OnlyPartition;
    private static readonly TimeSpan Soon = HangGuard.Timeout;

    [Fact]
    public async Task A_restarted_replica_reports_that_its_exchanges_have_ended()
    {
        var node = await TestNodes.Start(Sys, files: new MemoryFileSystem());
        Sys.EventStream.Subscribe(TestActor, typeof(ReplicaExchanges.Ended));
        var peer = new NodeId(1, 1);
        node.Peers.OnLinkOpened(new PeerAddress(peer, node.Peers.At("peer:4053")) { IsOpen = true }, ActorRefs.Nobody);
        var replicas = Sys.ActorSelection("/user/kv/replicas");
        var key = new BucketKey(BucketName.Default, Key.Of("k"));
        // While the replica is still scanning its data, an exchange ends immediately, before the following read is answered.
        ulong session = 0;
        do
        {
            replicas.Tell(new ReplicaExchanges.Start(Partition, peer, ++session));
            replicas.Tell(new ReplicaProtocol.ReadReplica(RingEpoch.First, Partition, key, Soon), TestActor);
        }
        while (ExpectMsg<object>(Soon) is ReplicaExchanges.Ended && ExpectMsg<ReplicaProtocol.ReplicaRead>(Soon) is not null);
        replicas.Tell(new ReplicaMessages.MintReplica(RingEpoch.First, Partition, key, null!, FallbackFor: null));

        var ended = ExpectMsg<ReplicaExchanges.Ended>(Soon);
        Assert.Equal(
            (new ExchangePair(Partition, peer), true, ExchangeEnd.Failed), (ended.Pair, ended.WasInitiator, ended.Outcome));
    }

    [Fact]
    public void A_round_that_waits_for_a_listing_ends_when_storage_starts_again_and_the_next_asks_for_it_again()
    {
        var host = new RecordingReplicaHost();
        var reaping = new ReplicaReaping(host, NodeSettings.Read(Sys.Settings.Config).AntiEntropy);
        reaping.Begin(new ReplicaReaping.Start(Partition, TestActor));
        Assert.Equal(1, host.Listings);

        reaping.Abort();
        Assert.Equal(Partition, ExpectMsg<ReplicaReaping.Ended>().Partition);

        reaping.Begin(new ReplicaReaping.Start(Partition, TestActor));
        Assert.Equal(2, host.Listings);
        reaping.Abort();
        ExpectMsg<ReplicaReaping.Ended>();
        reaping.Abort();
        ExpectNoMsg(TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void An_exchange_opens_only_once_the_peer_has_stored_the_prepared_parts()
    {
        var peer = new NodeId(1, 1);
        var host = new RecordingReplicaHost { OtherPrimaries = [peer] };
        var step = new TransactionStep(StepKind.Prepare, new TransactionName(new RequestId(1, 1), StartedAt: 0, Partition));
        var value = PreparedPart.Encode(step, firstCounter: 1, [new(new(BucketName.Default, Key.Of("k")), SiblingSet.Empty)]);
        var version = Sibling.OfValue(new Dot(new Incarnation(peer, 1), 1), value);
        host.Replica.Reserved.Load(
            [(PartKeys.RecordOf(step.Transaction), SiblingSet.Empty.Update(VersionVector.Empty, version))]);
        new ReplicaExchanges(host, NodeSettings.Read(Sys.Settings.Config).AntiEntropy).Begin(new(Partition, peer, Session: 1));
        Assert.True(Assert.IsType<ReplicaProtocol.StoreReplica>(Assert.Single(host.Sent)).Set.Contains(version.Dot));

        host.OnReply!(new ReplicaProtocol.ReplicaStored(peer, Durable: true));
        Assert.IsType<ExchangeMessage.Open>(Assert.IsType<ReplicaProtocol.ExchangeStep>(host.Sent[1]).Step);
    }

    [Fact]
    public void A_paced_reply_that_takes_many_reads_is_sent_before_its_peer_times_out()
    {
        var clock = new PaceClock();
        var host = new RecordingReplicaHost { Pace = new(clock) };
        clock.Load(host.Pace);
        var settings = NodeSettings.Read(Sys.Settings.Config).AntiEntropy;
        var exchanges = new ReplicaExchanges(host, settings);
        var peer = new NodeId(1, 1);
        var waited = TimeSpan.Zero;
        BucketKey[] keys = [.. Enumerable.Range(0, 2048).Select(i => new BucketKey(BucketName.Default, Key.Of($"{i}")))];
        var open = new ExchangeMessage.Open(host.Replica.ConfirmedFence, 1, 0, host.Replica.SeenClaim) { Step = 1 };
        exchanges.OnStep(new(peer, Partition, 1, open));
        exchanges.OnStep(new(peer, Partition, 1, new ExchangeMessage.Pull(keys) { Step = 2, Responder = 1 }));
        while (host.Calls.TryDequeue(out var read))
        {
            host.Pace.Take(PacedWork.Transfer, 1 << 30);
            read(new ReplicaEffect.Answered(CallId.None, ReadReply.NotFound));
            var hasReplied = host.Sent[^1] is ReplicaProtocol.ExchangeStep { Step: ExchangeMessage.Pulled };
            if (hasReplied || host.LastTimer.After == settings.Timeout) continue;
            waited += host.LastTimer.After;
            host.LastTimer.Action();
        }

        Assert.IsType<ExchangeMessage.Pulled>(Assert.IsType<ReplicaProtocol.ExchangeStep>(host.Sent[^1]).Step);
        Assert.InRange(waited, BackgroundPace.MaxDelay, settings.Timeout / 2);
    }
}
