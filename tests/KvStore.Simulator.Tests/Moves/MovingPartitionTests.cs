using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.Moves;

/// <summary>
/// Four simulated nodes, whose keys share a tag and therefore a partition. One of its primaries departs, so the fourth node
/// receives it. The keys are just enough for an image with the default limits.
/// </summary>
public abstract class MovingPartitionTests : IDisposable
{
    private protected const int Keys = 100, ValueBytes = 700;
    private protected static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private ulong _requests;
    private int _tag;

    private protected World World { get; } = new(new SimulationOptions { MaxSteps = 5_000_000 });

    private protected SimulatedCluster Cluster { get; private set; } = null!;

    private protected PartitionId Partition { get; private set; }

    private protected int Departing { get; private set; }

    /// <summary>The two primaries that stay.</summary>
    private protected int[] Staying { get; private set; } = [];

    private protected int Receiver { get; private set; }

    private protected Ring Ring => Cluster.Ring(Staying[0])!;

    /// <summary>The mark on the receiver's disk, or null.</summary>
    private protected ImageMark? Mark =>
        StoreOf(Receiver).Get(DataKeys.Image(Partition)) is { } mark ? ImageMark.Read(mark) : null;

    private protected long ImageBytes => Cluster.Node(Receiver)!.ImageTransfers.BytesReceived;

    public void Dispose()
    {
        World.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected string NameOf(int number) => $"{{{_tag}}}{number}";

    private protected BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of(NameOf(number)));

    private protected void Run(Func<Task> test, string settings = "")
    {
        Cluster = new SimulatedCluster(World, nodes: 4, settings);
        World.Run(async () =>
        {
            using var thrown = new BugExceptionMonitor();
            await Cluster.StartAll();
            await Cluster.Connected();
            AssignRoles();
            for (var key = 0; key < Keys; key++) await Put(key);
            await World.Delay(TimeSpan.FromSeconds(1));
            var run = test();
            await Task.WhenAny(run, World.Delay(TimeSpan.FromMinutes(5)));
            Assert.Null(thrown.First);
            Assert.True(run.IsCompleted, $"the test has not ended: it waits for {Cluster.Waits}");
            await run;
        });
    }

    private protected LsmStore StoreOf(int node) => Cluster.Node(node)!.Disk.Store;

    private protected SiblingSet StateOn(int node, BucketKey key) =>
        Cluster.Node(node)!.Disk.Load(DataKeys.State(Partition, key)).Set!;

    private protected Task Put(int key, int bytes = ValueBytes) => Write(key, new byte[bytes]);

    private protected Task Delete(int key) => Write(key, value: null);

    /// <summary>Stores a write of some other node on one replica, or with a hint on a fallback.</summary>
    private protected async Task StoreOn(int node, BucketKey key, ulong counter, int? fallbackFor = null)
    {
        var dot = new Dot(Incarnation.Of(new NodeId(9, 9), 1, 1), counter);
        var state = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, new byte[ValueBytes]));
        NodeId? primary = fallbackFor is { } absent ? Cluster.Id(absent) : null;
        var request = new ReplicaProtocol.StoreReplica(Ring.Epoch, Partition, key, state, primary, Budget);
        await Cluster.System(node).ActorSelection("/user/kv/hints").Ask<ReplicaProtocol.ReplicaStored>(request, Budget);
    }

    private protected async Task BeginLeave()
    {
        await Cluster.StageLeave(Staying[0], Departing);
        await BeginChange();
    }

    /// <summary>Removes the departing node, which has crashed.</summary>
    private protected async Task BeginRemoval()
    {
        await Command(new RingCommands.Stage(new RingChange.Remove(Cluster.Id(Departing))));
        await BeginChange();
    }

    /// <summary>Lets the receiver install the image, but not report it, so the move waits until the network heals.</summary>
    private protected async Task InstallAndIsolate()
    {
        await Until(() => Mark is not null);
        Cluster.Isolate(Receiver);
        await World.Delay(TimeSpan.FromSeconds(8));
        Assert.NotNull(Mark!.Summary);
        Assert.Equal(MovePhase.Waiting, Ring.PhaseOf(Partition));
    }

    /// <summary>Cancels the change once the isolated receiver has the image, before any other partition has moved.</summary>
    private protected async Task InstallAndCancel()
    {
        await Until(() => Mark is not null);
        Cluster.Isolate(Receiver);
        await Until(() => Mark!.Summary is not null);
        await Command(RingCommands.Cancel.Instance);
    }

    /// <summary>Waits for the move's end, and checks that the receiver has exactly the states of a primary that stays.</summary>
    private protected async Task Moved()
    {
        Cluster.HealAll();
        while (Ring.IsChanging) await World.Delay(TimeSpan.FromMilliseconds(50));
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.Null(Mark);
        var states = StatesOn(Receiver);
        Assert.Equal(StatesOn(Staying[0]), states);
        Assert.Equal(states.Count, Cluster.Node(Receiver)!.Disk.Keys[Partition.Value]);
        Assert.Empty(DerivedRecordsCheck.Check(Cluster));
    }

    private protected List<KeyHash> StatesOn(int node)
    {
        using var at = StoreOf(node).NewIterator(new IterateOptions { Prefix = DataKeys.States(Partition) });
        var states = new List<KeyHash>();
        for (at.SeekToFirst(); at.Valid; at.Next())
        {
            Assert.True(DataKeys.TryReadState(at.Key, out _, out var name));
            states.Add(new KeyHash(name, StateOn(node, name).Hash));
        }
        return states;
    }

    private protected async Task Until(Func<bool> condition)
    {
        while (!condition()) await World.Delay(TimeSpan.FromMicroseconds(20));
    }

    private protected async Task Command(object command)
    {
        var answer = await Cluster.Node(Staying[0])!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan);
        Assert.True(answer.Outcome == RingCommands.Outcome.Done, $"{command}: {answer.Message}");
    }

    private async Task BeginChange()
    {
        await Cluster.Node(Staying[0])!.RingOwner.Ask(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
        await Command(new RingCommands.Commit(AcceptRisk: false));
    }

    private void AssignRoles()
    {
        // The first partition is the first to take an image, so the change can still be canceled then.
        while (Cluster.Ring(0)!.PreferenceList(KeyOf(0), 3).Partition.Value != 0) _tag++;
        var list = Cluster.Ring(0)!.PreferenceList(KeyOf(0), 3);
        int[] primaries = [.. Enumerable.Range(0, Cluster.Count).Where(node => list.IsPrimary(Cluster.Id(node)))];
        Partition = list.Partition;
        Departing = primaries[^1];
        Staying = primaries[..^1];
        Receiver = Enumerable.Range(0, Cluster.Count).Except(primaries).Single();
    }

    private async Task Write(int key, ReadOnlyMemory<byte>? value)
    {
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key), value, Budget);
        var done = await Cluster.Coordinator(Staying[0])!.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
    }
}
