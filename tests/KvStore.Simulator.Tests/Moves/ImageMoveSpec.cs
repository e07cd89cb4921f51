using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.Moves;

/// <summary>A partition moves as an image, and exchanges bring what the image lacks.</summary>
public sealed class ImageMoveSpec : MovingPartitionTests
{
    private const string ReapsOften = "kv-store.anti-entropy { interval = 2s, reap-interval = 2s }";

    /// <summary>A record that was put behind the replica's back enters its hash tree only through a scan.</summary>
    [Fact]
    public void The_receiver_takes_files_and_their_hash_tree_but_nothing_of_the_sources_identity() => Run(async () =>
    {
        var stray = DataKeys.State(Partition, KeyOf(-1));
        // Any old primary may supply the image, because one that lacks the ring declines.
        foreach (var source in Staying.Append(Departing).Select(StoreOf))
            source.Put(stray, source.Get(DataKeys.State(Partition, KeyOf(0)))).ThrowIfRefused();

        await BeginLeave();
        await Until(() => Ring.PhaseOf(Partition) is MovePhase.Done or MovePhase.None);

        Assert.True(StoreOf(Receiver).Contains(stray));
        Assert.Equal(Keys, Cluster.Node(Receiver)!.Disk.Keys[Partition.Value]);
        Assert.True(ReplicaMetaCodec.TryRead(StoreOf(Receiver).Get(DataKeys.Meta(Partition)), out var meta));
        Assert.Equal(Cluster.Id(Receiver), meta.Tenure!.Value.Node);
        Assert.Empty(meta.Origins.Entries.ToArray());
    });

    [Fact]
    public void An_image_is_not_served_and_does_not_count_as_the_fill() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndIsolate();
        await Put(Keys);
        await Delete(0);
        await StoreOn(Departing, KeyOf(-1), counter: 1);

        var read = new ReplicaProtocol.ReadReplica(Cluster.Ring(Receiver)!.Epoch, Partition, KeyOf(0), Budget);
        Assert.IsType<ReplicaProtocol.ReplicaRefused>(await Cluster.Replicas(Receiver).Ask(read, Budget));

        Cluster.HealAll();
        await Until(() => Ring.PhaseOf(Partition) >= MovePhase.WriteBothReadNew);
        Assert.False(StateOn(Receiver, KeyOf(Keys)).IsEmpty);
        Assert.False(StateOn(Receiver, KeyOf(-1)).IsEmpty);
        Assert.True(StateOn(Receiver, KeyOf(0)).IsDeadAt(0));
    });

    [Fact]
    public void The_tree_of_an_image_matches_its_keys_while_they_are_written() => Run(async () =>
    {
        var isInstalled = false;
        var writers = Task.WhenAll(Enumerable.Range(0, 8).Select(WriteUntilInstalled));
        await BeginLeave();
        await Until(() => Mark is not null);
        isInstalled = true;
        await InstallAndIsolate();
        await writers;

        var summary = Mark!.Summary!;
        var scanned = new HashTree(summary.Tree.Depth);
        foreach (var (key, hash) in StatesOn(Receiver)) scanned.Update(Token.Of(key), before: 0, hash);
        Assert.Equal(SavedTree.BytesOf(scanned), SavedTree.BytesOf(summary.Tree));
        await Moved();

        async Task WriteUntilInstalled(int writer)
        {
            for (var key = Keys + writer; !isInstalled; key += 8) await Put(key);
        }
    });

    [Fact]
    public void Nothing_is_reaped_while_an_image_waits_for_its_move() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndIsolate();
        await Delete(0);
        await World.Delay(TimeSpan.FromSeconds(100));
        Assert.False(StateOn(Staying[0], KeyOf(0)).IsEmpty);

        Cluster.HealAll();
        while (Ring.IsChanging || !StateOn(Receiver, KeyOf(0)).IsEmpty) await World.Delay(TimeSpan.FromSeconds(1));
        await Moved();
    }, ReapsOften);

    [Fact]
    public void A_write_that_only_the_receiver_holds_for_a_lost_node_reaches_two_primaries_before_the_image() => Run(async () =>
    {
        Cluster.Crash(Departing, CrashKind.Reset);
        await World.Delay(TimeSpan.FromSeconds(8));
        await StoreOn(Receiver, KeyOf(-1), counter: 1, fallbackFor: Departing);

        await BeginRemoval();
        await Until(() => Mark is not null);

        Assert.All(Staying, node => Assert.False(StateOn(node, KeyOf(-1)).IsEmpty));
        await Moved();
    });

    [Fact]
    public void A_receiver_with_a_hint_for_an_unreachable_primary_takes_no_image() => Run(async () =>
    {
        Cluster.Crash(Staying[1], CrashKind.Reset);
        await World.Delay(TimeSpan.FromSeconds(8));
        await StoreOn(Receiver, KeyOf(-1), counter: 1, fallbackFor: Staying[1]);
        await Cluster.Start(Staying[1]);
        World.Network.Partition([Cluster.Machine(Receiver)], [Cluster.Machine(Staying[1])]);

        await BeginLeave();
        while (Ring.PhaseOf(Partition) == MovePhase.Waiting)
        {
            Assert.False(StateOn(Receiver, KeyOf(-1)).IsEmpty);
            await World.Delay(TimeSpan.FromMilliseconds(10));
        }

        Assert.NotEqual(0, ImageBytes);
        Assert.False(StateOn(Receiver, KeyOf(-1)).IsEmpty);
    });

    [Fact]
    public void The_image_of_a_canceled_change_does_not_undo_a_flush() => Run(async () =>
    {
        // No watermark covers this write, so no exchange would take it for a reaped one.
        await StoreOn(Departing, KeyOf(-1), counter: 1);
        await BeginLeave();
        await InstallAndCancel();

        await Command(new RingCommands.ChangeBucket(new BucketChange.Empty(BucketName.Default)));
        await Put(1);
        await BeginLeave();
        await Moved();

        Assert.Equal(KeyOf(1), Assert.Single(StatesOn(Receiver)).Key);
    });

    [Fact]
    public void The_image_of_a_canceled_change_is_deleted() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndCancel();

        Cluster.HealAll();
        await World.Delay(TimeSpan.FromSeconds(30));

        Assert.Null(Mark);
        Assert.Empty(StatesOn(Receiver));
    });

    [Fact]
    public void A_large_object_from_an_image_names_its_new_holder() => Run(async () =>
    {
        string[] fields = [.. Enumerable.Range(0, 200).SelectMany(field => new[] { $"field{field}", "a value" })];
        var written = await new CommandSession(World, Cluster, 1).Send(KeyOf(-1), ["HSET", NameOf(-1), .. fields]);
        Assert.Equal(RequestResult.Done, written.Result);
        await World.Delay(TimeSpan.FromSeconds(1));

        await BeginLeave();
        await Moved();

        Assert.Equal(Cluster.Id(Receiver), StateOn(Receiver, KeyOf(-1)).Cells.Holder);
    });

    [Fact]
    public void The_records_of_transactions_come_from_the_fill_and_not_from_the_image() => Run(async () =>
    {
        var record = new BucketKey(TransactionKeys.Bucket, Key.Of("record"));
        foreach (var node in Staying.Append(Departing)) await StoreOn(node, record, counter: 1);

        await BeginLeave();
        await InstallAndIsolate();

        Assert.True(StateOn(Receiver, record).IsEmpty);
        Assert.Equal(Keys, Mark!.Summary!.Tree.Keys);
        await Moved();
    });

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_receiver_that_crashes_fetches_only_an_unfinished_image(bool isInstalled, bool losesPower) => Run(async () =>
    {
        // Without a delay, the installation can begin and end between two looks at its mark.
        Cluster.Machine(Receiver).SyncDelay = TimeSpan.FromMilliseconds(5);
        await BeginLeave();
        if (isInstalled) await InstallAndIsolate();
        else await Until(() => Mark is not null);
        var wasFinished = Mark!.Summary is not null;

        Cluster.Crash(Receiver, losesPower ? CrashKind.Silent : CrashKind.Reset);
        await Cluster.Start(Receiver);
        await Moved();

        Assert.Equal(isInstalled, wasFinished);
        Assert.Equal(isInstalled, ImageBytes == 0);
    });

    [Fact]
    public void A_damaged_source_is_healed_and_its_damage_does_not_spread() => Run(async () =>
    {
        await Cluster.Stop(Departing);
        Cluster.DamageLargestTable(Departing);
        await Cluster.Start(Departing);
        await Cluster.Connected();

        await BeginLeave();
        await Moved();

        Assert.Equal(Keys, StatesOn(Receiver).Count);
        Assert.Empty(StoreOf(Receiver).Verify());
    });

    [Fact]
    public void Two_primaries_compare_a_partition_in_rings_that_differ_only_in_others() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndIsolate();
        var epoch = Ring.EpochOf(Partition);
        Assert.True(epoch < Ring.Epoch, "no other partition has begun to move");
        var system = Cluster.System(Staying[0]);
        var ended = new TaskCompletionSource<ExchangeEnd>();
        var pair = new ExchangePair(Partition, Cluster.Id(Receiver));
        var listener = system.ActorOf(Props.Create(() => new FirstEnd(pair, ended)));
        system.EventStream.Subscribe(listener, typeof(ReplicaExchanges.Ended));

        // The responder declines an unsuitable epoch at once, and otherwise waits until the isolated node's link closes.
        var claim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var open = new ExchangeMessage.Open(epoch, Depth: 1, Root: 0, claim) { Step = 1 };
        Cluster.Replicas(Staying[0]).Tell(new ReplicaProtocol.ExchangeStep(Cluster.Id(Receiver), Partition, Session: 1, open));

        Assert.Equal(ExchangeEnd.Failed, await ended.Task);
    });

    private sealed class FirstEnd : ReceiveActor
    {
        public FirstEnd(ExchangePair pair, TaskCompletionSource<ExchangeEnd> outcome) =>
            Receive<ReplicaExchanges.Ended>(ended => outcome.TrySetResult(ended.Outcome), ended => ended.Pair == pair);
    }
}
