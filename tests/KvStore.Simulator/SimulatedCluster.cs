using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Node.Links;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// A cluster of full nodes in a simulated world. Each node is an actor system with the production actors, settings, messages,
/// remoting and engine, and with its files in memory. A killed process keeps everything that it wrote. A machine that loses power
/// keeps the synced data and a random part of the rest.
/// <para>Threading: used by one scenario, on the simulation's thread.</para>
/// </summary>
internal sealed class SimulatedCluster
{
    private const int Port = 4053;

    /// <summary>The first byte of the engine keys of partitions (docs/internals/formats/node-data.md).</summary>
    private const byte PartitionSpace = 1;

    private readonly World _world;
    private readonly string _members;
    private readonly List<Member> _nodes;
    private readonly string _settings;
    private readonly BucketCatalogue? _buckets;
    private readonly List<string> _waits = [];
    private readonly List<ImageTransfers> _transfers = [];

    /// <summary>A node that is added to a restored cluster must not get an id that the original has used.</summary>
    private readonly int _skippedIds;

    internal SimulatedCluster(World world, int nodes, string settings = "", BucketCatalogue? buckets = null)
        : this(world, Enumerable.Repeat("", nodes), settings, buckets)
    {
    }

    /// <summary>Creates one node for each of the racks, on a machine in the site of that name.</summary>
    internal SimulatedCluster(World world, IEnumerable<string> racks, string settings = "", BucketCatalogue? buckets = null)
    {
        _world = world;
        _settings = settings;
        _buckets = buckets;
        _nodes = [.. racks.Select((rack, index) => new Member(world.AddMachine($"n{index + 1}", rack), IdOf(index)))];
        _members = string.Join(", ", _nodes.Select(node => $"\"{node.Line}\""));
    }

    /// <summary>Creates a node with an empty disk for each member of a cluster that is to be restored.</summary>
    internal SimulatedCluster(World world, IEnumerable<RingMember> members, string settings)
        : this(world, nodes: 0, settings)
    {
        foreach (var member in members)
            _nodes.Add(new Member(world.AddMachine($"n{Count + 1}", member.Rack), $"{member.Id}") { IsFounder = false });
        _skippedIds = 0x80;
    }

    public ReplicaOptions ReplicaOptions { get; init; } = new();

    public LogOptions LogOptions { get; init; } = new();

    /// <summary>Called when a process has its actor system, before its node starts.</summary>
    public Action<SimulatedProcess>? OnProcessStarted { get; init; }

    /// <inheritdoc cref="NodeStartup.OnWriteAcknowledged"/>
    public Action<ReplicaProtocol.StoreReplica>? OnWriteAcknowledged { get; set; }

    /// <summary>Returns the file system that the node with an index uses in place of its own.</summary>
    public Func<int, IFileSystem, IFileSystem> WrapFiles { get; init; } = (_, files) => files;

    /// <summary>The node whose pages the scenario damages.</summary>
    public NodeId Damaged { get; set; }

    /// <summary>
    /// Whether a node was <see cref="Empty">emptied</see>. It has then silently lost its votes, which strong keys do not
    /// tolerate.
    /// </summary>
    public bool HasLostVotes { get; private set; }

    /// <summary>Whether a damaged node has refused to start, and stays down.</summary>
    public bool NeedsReplacement { get; set; }

    /// <summary>The period of each <see cref="Flush"/>, which ends when all nodes know of it.</summary>
    public List<(TimeSpan Began, TimeSpan Ended)> Flushes { get; } = [];

    public int Count => _nodes.Count;

    /// <summary>
    /// The scenario's pending waits and the state of each node, for the report of a run that does not terminate.
    /// </summary>
    public string Waits =>
        $"{(_waits.Count == 0 ? "the clients" : string.Join(", ", _waits))}; "
        + $"{string.Join(", ", Enumerable.Range(0, Count).Select(Standing))}";

    /// <summary>The ring that a node serves; null while it is down, starting, or no member.</summary>
    public Ring? Ring(int index) => _nodes[index] is { Serves: true, Node: { } node } ? node.Ring : null;

    public SimulatedMachine Machine(int index) => _nodes[index].Machine;

    /// <summary>The id in a node's settings.</summary>
    public NodeId Id(int index) => NodeId.Read(Convert.FromHexString(_nodes[index].Id));

    public string Address(int index) => $"{Machine(index).Host}:{Port}";

    public NodeSettings Settings(int index) => NodeSettings.Read(ConfigOf(_nodes[index]));

    public MemoryFileSystem Files(int index) => _nodes[index].Files;

    /// <summary>Returns a node's coordinator; null while the node is down or starting.</summary>
    public IActorRef? Coordinator(int index) => _nodes[index] is { Serves: true, Node: { } node } ? node.Coordinator : null;

    /// <summary>A node that is up; null while it is down or starting.</summary>
    public KvNode? Node(int index) => _nodes[index].Node;

    /// <summary>Returns a node's listener; null while the node is down, starting or stopping.</summary>
    public SimulatedListener? Listener(int index) => _nodes[index] is { Serves: true } node ? node.Listener : null;

    /// <summary>The actor system of a node that was started once.</summary>
    public ActorSystem System(int index) => _nodes[index].System!;

    /// <summary>The parent of a node's replicas.</summary>
    public ActorSelection Replicas(int index) => System(index).ActorSelection("/user/kv/replicas");

    /// <summary>Returns the counters of a node's traffic to the other nodes; null while it is down or starting.</summary>
    public LinkCounters? Links(int index) => _nodes[index].Node?.Links;

    /// <summary>Returns the number of images that have arrived whole, also in processes that have ended.</summary>
    public long ImagesReceived(ImageKind kind) => _transfers.Sum(transfers => transfers.ImagesReceived(kind));

    /// <summary>Starts all nodes as a new cluster.</summary>
    public async Task StartAll()
    {
        for (var i = 0; i < _nodes.Count; i++) await Start(i, init: true);
    }

    /// <summary>
    /// Starts a machine that is in no member list, and returns its index. It sends a join request to the first node, and serves
    /// once it is admitted.
    /// </summary>
    /// <param name="settings">Additional settings for this node.</param>
    /// <param name="highest">The highest cluster version that its release supports.</param>
    /// <param name="site">Its rack, and the site of its machine.</param>
    public int Add(string settings = "", int highest = ClusterVersion.Highest, string site = "")
    {
        var index = _nodes.Count;
        _nodes.Add(new Member(_world.AddMachine($"n{index + 1}", site), IdOf(_skippedIds + index))
        {
            IsFounder = false, Settings = settings, Highest = highest,
        });
        _ = Start(index);
        return index;
    }

    /// <summary>Waits for staged changes at a node, then plans and commits them. Retries if the commit was not decided.</summary>
    public Task CommitStaged(int index, Func<Ring, bool> isDone, bool acceptsRisk = false) =>
        Waiting($"what is staged at n{index + 1} to be decided", () => Commit(index, isDone, acceptsRisk));

    public Task StageLeave(int via, int leaver) => _nodes[via].Node!.RingOwner.Ask<RingCommands.Answered>(
        new RingCommands.Stage(new RingChange.Leave(_nodes[leaver].Node!.Settings.Id)), Timeout.InfiniteTimeSpan);

    /// <summary>Flushes a bucket. Retries if the flush was not decided.</summary>
    public async Task Flush(int via, BucketName bucket)
    {
        var began = _world.Now;
        var before = Ring(via)!.Buckets.Find(bucket)!.CreatedAt;
        while (Ring(via)!.Buckets.Find(bucket)!.CreatedAt == before)
        {
            await Node(via)!.RingOwner.Ask(
                new RingCommands.ChangeBucket(new BucketChange.Empty(bucket)), Timeout.InfiniteTimeSpan);
            await _world.Delay(TimeSpan.FromMilliseconds(200));
        }
        await Settled();
        Flushes.Add((began, _world.Now));
    }

    /// <summary>Waits until all running nodes serve the same ring and no partition is moving.</summary>
    public Task Settled() => Waiting("one ring, with nothing on the move", async () =>
    {
        while (!IsSettled()) await _world.Delay(TimeSpan.FromMilliseconds(200));
    });

    /// <summary>Waits until all running nodes consider each other reachable.</summary>
    public Task Connected() => Waiting("all nodes to reach each other", async () =>
    {
        while (!IsConnected()) await _world.Delay(TimeSpan.FromMilliseconds(50));
    });

    /// <summary>Sets a node's additional settings, which apply from its next start.</summary>
    public void Set(int index, string settings) => _nodes[index].Settings = settings;

    /// <summary>
    /// Selects the release that a node runs from its next start, by the highest cluster version that it supports.
    /// </summary>
    public void Install(int index, int highest) => _nodes[index].Highest = highest;

    /// <summary>Restarts one node after the other with the release that supports a cluster version.</summary>
    public async Task UpgradeAll(int highest = ClusterVersion.Highest)
    {
        for (var node = 0; node < Count; node++)
        {
            await Stop(node);
            Install(node, highest);
            await Start(node);
        }
    }

    /// <summary>Starts the node's actor system and actors in its current process, with the data left on its disk.</summary>
    public Task Start(int index, bool init = false) => Waiting($"n{index + 1} to start", () => Begin(index, init));

    /// <summary>Like <see cref="Start"/>, for a node that may refuse to start.</summary>
    public async Task TryStart(int index, bool init)
    {
        try
        {
            await Start(index, init);
        }
        catch (Exception refused) when (refused is DataSetException or NodeStoppedException)
        {
            // It stays down until it is killed.
        }
    }

    /// <summary>Simulates kill -9 (<see cref="CrashKind.Reset"/>) or a power loss (<see cref="CrashKind.Silent"/>).</summary>
    public void Crash(int index, CrashKind kind)
    {
        var node = _nodes[index];
        node.Machine.Crash(kind);
        node.Listener?.OnExit();
        node.Files = kind == CrashKind.Reset
            ? node.Files.Clone()
            : node.Files.AfterCrash(new CrashPlan(_world.Random.NextDouble(), pieceBytes: 512, _world.Random.Next(int.MaxValue)));
        // The dead process's engine writes to files that are never opened again. Closing it releases its memory.
        NodeDisk.Get(node.System!).Close();
        node.Node = null;
    }

    /// <summary>Stops a node gracefully, as SIGTERM does.</summary>
    public async Task Stop(int index)
    {
        var node = _nodes[index];
        node.Node = null;
        if (node.Listener is { } listener) await listener.Drain();
        await CoordinatedShutdown.Get(node.System!).Run(CoordinatedShutdown.ClrExitReason.Instance);
        node.Machine.Crash(CrashKind.Reset);
        node.Listener?.OnExit();
    }

    /// <summary>Flips one bit of the largest table of a node that is down, by default in its middle.</summary>
    public void DamageLargestTable(int index, double position = 0.5)
    {
        var files = _nodes[index].Files;
        var table = files.List("/data").Where(name => name.EndsWith(".sst", StringComparison.Ordinal))
            .Select(name => $"/data/{name}").MaxBy(files.LengthOf)!;
        files.FlipBit(table, (long)(files.LengthOf(table) * 8 * position));
    }

    /// <summary>Moves the data of a node that is down into level 2, whose tables an image takes without reading them.</summary>
    public void Deepen(int index)
    {
        var options = OfflineOptions(_nodes[index]) with
        {
            LevelBaseBytes = 4096, LevelMultiplier = 10_000, Boundaries = DataKeys.Boundaries,
        };
        using var store = LsmStore.Open("/data", options);
        store.Compact();
        store.WaitForBackgroundWork();
        store.Compact();
    }

    /// <summary>Deletes all data in the node's partitions, but keeps its identity.</summary>
    public void Empty(int index)
    {
        HasLostVotes = true;
        using var store = LsmStore.Open("/data", OfflineOptions(_nodes[index]));
        store.DeleteRange([PartitionSpace], [PartitionSpace + 1], new WriteOptions { Durability = Durability.Group });
    }

    /// <summary>Does what kv recover --accept-risk does to a node that is down, in a ring that has had no rewind.</summary>
    public void Readmit(int index)
    {
        using var data = DataSet.Open("/data", OfflineOptions(_nodes[index]), NodeId.None, NodeId.None, freshBits: 0);
        data.Readmit(requiredRewinds: 1);
    }

    /// <summary>Replaces the node's disk with an empty one.</summary>
    public void Wipe(int index) => _nodes[index].Files = new MemoryFileSystem();

    /// <summary>Replaces the node's disk with an earlier copy.</summary>
    public void Revert(int index, MemoryFileSystem snapshot) => _nodes[index].Files = snapshot;

    /// <summary>Makes the node's replicas treat its disk as full. Has no effect on a node that is not running.</summary>
    public void ReportFullDisk(int index, bool isFull = true)
    {
        if (Node(index) is { Disk: var disk }) disk.IsFull = disk.IsBehind = isFull;
    }

    public void Isolate(int index) => _world.Network.Isolate(Machine(index));

    /// <summary>Partitions the network between the given nodes and the rest.</summary>
    public void Split(IReadOnlyCollection<int> side) => _world.Network.Partition(
        side.Select(Machine), Enumerable.Range(0, Count).Where(node => !side.Contains(node)).Select(Machine));

    public void BreakConnections() => _world.Network.BreakConnections();

    public void HealAll() => _world.Network.HealAll();

    private static string IdOf(int index) => $"{index + 1:x2}{new string('0', 30)}";

    /// <summary>Starts the machine of a node that is down, and returns the options with which a tool opens its data.</summary>
    private static EngineOptions OfflineOptions(Member node)
    {
        if (!node.Machine.IsUp) node.Machine.Restart();
        return new EngineOptions
        {
            FileSystem = node.Files,
            Scheduler = () => new SimulatedEngineScheduler(node.Machine.Process),
            MemtableBytes = 64 << 10,
            ReserveBytes = 0,
        };
    }

    private async Task Waiting(string what, Func<Task> wait)
    {
        _waits.Add(what);
        try
        {
            await wait();
        }
        finally
        {
            _waits.Remove(what);
        }
    }

    private async Task Commit(int index, Func<Ring, bool> isDone, bool acceptsRisk)
    {
        while (Ring(index) is not { } ring || !isDone(ring))
        {
            await _world.Delay(TimeSpan.FromMilliseconds(200));
            if (_nodes[index].Node is not { } node) continue;
            await node.RingOwner.Ask<RingCommands.Planned>(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
            await node.RingOwner.Ask<RingCommands.Answered>(new RingCommands.Commit(acceptsRisk), Timeout.InfiniteTimeSpan);
        }
    }

    private async Task Begin(int index, bool init)
    {
        var node = _nodes[index];
        if (!node.Machine.IsUp) node.Machine.Restart();
        var config = ConfigOf(node);
        var process = node.Machine.Process;
        var hasId = config.GetString("kv-store.node.id") is { Length: > 0 };
        var startup = new NodeStartup(hasId ? NodeId.None : new NodeId(process.Random.NextUInt64(), process.Random.NextUInt64()))
        {
            Init = init,
            Buckets = _buckets,
            Highest = node.Highest,
            ReplicaOptions = ReplicaOptions,
            LogOptions = LogOptions,
            OnWriteAcknowledged = write => OnWriteAcknowledged?.Invoke(write),
            FileSystem = new TracedFileSystem(WrapFiles(index, node.Files), _world, node.Machine.Index),
            Scheduler = () => new SimulatedEngineScheduler(process),
            Network = _ => _world.Network.RouteOf(process, Port),
        };
        node.System = process.Start("kv", config);
        OnProcessStarted?.Invoke(process);
        node.Node = await KvNode.Start(node.System, NodeSettings.Read(config), startup);
        _transfers.Add(node.Node.ImageTransfers);
        node.Listener = new SimulatedListener(_world, process, node.Node);
    }

    private string Standing(int index)
    {
        if (!_nodes[index].Machine.IsUp) return $"n{index + 1} is down";
        if (Ring(index) is not { } ring) return $"n{index + 1} serves no ring";
        var moving = ring.Partitions.Where(partition => ring.PhaseOf(partition) is not (MovePhase.None or MovePhase.Done));
        return $"n{index + 1} has {ring.Epoch}, {ring.Members.Length} members, to move: "
            + $"[{string.Join(' ', moving.Select(partition => $"{partition} {ring.PhaseOf(partition)}"))}]";
    }

    private bool IsConnected()
    {
        var up = _nodes.Select(node => node.Serves ? node.Node : null).OfType<KvNode>().ToArray();
        return up.All(node => up.All(other => node.IsReachable(other.Settings.Id)));
    }

    private bool IsSettled()
    {
        var rings = Enumerable.Range(0, Count).Select(Ring).OfType<Ring>().ToArray();
        return rings.All(ring => !ring.IsChanging && ring.Epoch == rings[0].Epoch)
            && rings[0].Members.All(member => _nodes.Any(node => node.Node?.Settings.Id == member.Id));
    }

    /// <summary>Only sizes differ from the default settings, unless the scenario changes more. The network has no TLS.</summary>
    private Config ConfigOf(Member node) => ConfigurationFactory.ParseString($$"""
        kv-store.node.id = "{{node.Id}}"
        kv-store.node.rack = "{{node.Machine.Site}}"
        # The defaults follow the real machine's memory and processors, on which the steps of a seed must not depend.
        kv-store.limits.memory-bytes = 5 GiB
        kv-store.node.shards = {{1 + (node.Machine.Index % 3)}}
        kv-store.cluster.members = [{{(node.IsFounder ? _members : "")}}]
        kv-store.cluster.seeds = ["{{_nodes[0].Machine.Host}}:{{Port}}"]
        kv-store.cluster { partitions = 64, insecure = on }
        kv-store.storage { directory = "/data", memtable-bytes = 64 KiB, cache-bytes = 256 KiB, reserve-bytes = 0 b }
        {{_settings}}
        {{node.Settings}}
        """).WithFallback(ConfigurationFiles.Reference).WithFallback(ConfigurationFactory.Default());

    private sealed class Member(SimulatedMachine machine, string id)
    {
        public SimulatedMachine Machine { get; } = machine;

        public string Id { get; } = id;

        /// <summary>The node's entry in the list of founding members.</summary>
        public string Line => $"{Id}@{Machine.Host}:{Port}/{Machine.Site}".TrimEnd('/');

        public bool IsFounder { get; init; } = true;

        public string Settings { get; set; } = "";

        public int Highest { get; set; } = ClusterVersion.Highest;

        public MemoryFileSystem Files { get; set; } = new();

        public ActorSystem? System { get; set; }

        public KvNode? Node { get; set; }

        public SimulatedListener? Listener { get; set; }

        public bool Serves => Machine.IsUp && Node is not null && !System!.WhenTerminated.IsCompleted;
    }
}
