using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// Simulates one partition's log on five nodes, in virtual time and from a seed. It fails as soon as two members have different
/// rows at the same slot. The limits are low, so that members often need a copy of several pages.
/// </summary>
internal sealed class LogWorld
{
    /// <summary>The wall clock at the start.</summary>
    public const long Epoch = 1_800_000_000_000;

    public static readonly TimeSpan Budget = TimeSpan.FromSeconds(2);

    public static readonly BucketDefinition Bucket =
        new(BucketName.Create("s"), RingEpoch.None, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false), null)
        {
            Placement = KeyPlacement.Tag,
        };

    /// <summary>With these options, a member copies pages and never an image.</summary>
    public static readonly LogOptions LowLimits = new()
    {
        MaxRetainedBytes = 2000, FetchBytes = 1500, PageBytes = 200, VerifyInterval = TimeSpan.FromSeconds(20),
        MinImageBytes = long.MaxValue,
    };

    private readonly PriorityQueue<Action, (TimeSpan, long)> _events = new();
    private readonly Dictionary<ulong, string> _rowsAt = [];

    /// <summary>The nodes that have proposed or accepted a batch for each slot.</summary>
    private readonly Dictionary<ulong, NodeId[]> _voters = [];

    private long _scheduled;

    /// <param name="seed">The seed of all choices.</param>
    /// <param name="primaries">The number of nodes that own the partition at first.</param>
    /// <param name="options">Replaces the low limits.</param>
    /// <param name="hasSites">Whether the nodes alternate between two sites.</param>
    public LogWorld(int seed, int primaries = 3, LogOptions? options = null, bool hasSites = false)
    {
        Random = new Random(seed);
        Options = options ?? LowLimits;
        Ring = RingOf(Enumerable.Range(1, primaries).Select(Rings.Node));
        if (hasSites)
            Ring = Ring.With(Ring.Epoch, [.. Rings.Members(5, racks: 2).OrderBy(member => member.Id)], Ring.Owners)
                .WithSites("r1", "r0");
        Partition = Ring.PartitionOf(KeyOf("a"));
        Nodes = [.. Enumerable.Range(1, 5).Select(number => new LogNode(this, Rings.Node(number)))];
        Destination = new OutboxDestination(this);
    }

    public Random Random { get; }

    public LogOptions Options { get; }

    public TimeSpan Now { get; private set; }

    /// <summary>The latest ring. Each node learns it after a delay.</summary>
    public Ring Ring { get; private set; }

    public PartitionId Partition { get; }

    public IReadOnlyList<LogNode> Nodes { get; }

    public IReadOnlyList<LogNode> Members => [.. Ring.PreferenceList(Partition, 3).AllPrimaries.Select(node => this[node])];

    public OutboxDestination Destination { get; }

    /// <summary>Whether messages are lost, repeated and long delayed.</summary>
    public bool IsLossy { get; set; }

    /// <summary>Whether a log often takes several events before it advances.</summary>
    public bool SharesSteps { get; init; }

    /// <summary>The pairs of nodes between which messages are lost. The first of a pair is the sender.</summary>
    public HashSet<(NodeId, NodeId)> Cuts { get; } = [];

    /// <summary>Whether nodes fail to notice that others are unreachable.</summary>
    public bool IsDetectorBlind { get; set; }

    /// <summary>Returns true for a message that is to be lost.</summary>
    public Func<LogNode, NodeId, LogMessage, bool> Drops { get; set; } = static (_, _, _) => false;

    /// <summary>Whether the ring log decides the new epoch that a member asks for.</summary>
    public bool EndsEpochs { get; set; } = true;

    public int Sent { get; private set; }

    public List<(NodeId Node, bool IsOutvoted)> Differences { get; } = [];

    public LogNode this[NodeId node] => Nodes.First(known => known.Id == node);

    /// <summary>Returns a key of the simulated partition.</summary>
    public static BucketKey KeyOf(string name) => new(Bucket.Name, Key.Of($"{{tag}}{name}"));

    public static ImmutableArray<NodeId> OwnersOf(IEnumerable<NodeId> nodes) =>
        nodes.ToArray() is var all ? [.. Enumerable.Range(0, Ring.MinPartitions).Select(i => all[i % all.Length])] : [];

    public static Ring RingOf(IEnumerable<NodeId> primaries, int level = ClusterVersion.Highest) => new(
        Rings.Cluster, RingEpoch.First, replicas: 3, [.. Rings.Members(5).OrderBy(member => member.Id)], OwnersOf(primaries),
        buckets: new BucketCatalogue([BucketDefinition.Default(3), Bucket], []))
    {
        Level = level,
    };

    public TimeSpan Delay(TimeSpan longest) => longest * Random.NextDouble();

    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, _scheduled++));

    public void Run(double seconds)
    {
        var end = Now + TimeSpan.FromSeconds(seconds);
        while (_events.TryPeek(out var action, out var at) && at.Item1 <= end)
        {
            _events.Dequeue();
            Now = at.Item1;
            action();
        }
        Now = end;
    }

    /// <summary>Runs a call at a node, and returns its result; null if there was none in time.</summary>
    public LogResult? Call(LogNode node, IRowFunction function, CallIdentity identity = default)
    {
        LogResult? result = null;
        node.Call(function, identity, reply => result = reply);
        for (var end = Now + 2 * Budget; result is null && Now < end;) Run(0.001);
        return result;
    }

    public bool Reaches(NodeId from, NodeId to) => from == to || IsDetectorBlind || (this[to].IsUp && !Cuts.Contains((to, from)));

    public void Isolate(LogNode node)
    {
        foreach (var other in Nodes) Cuts.UnionWith([(node.Id, other.Id), (other.Id, node.Id)]);
    }

    public void Publish(Ring ring)
    {
        // Carrying the current ring again would give one epoch two different rings.
        if (!ReferenceEquals(ring, Ring)) ring = PartitionEpochs.Carry(Ring, ring);
        Ring = ring;
        foreach (var node in Nodes) After(Delay(TimeSpan.FromMilliseconds(IsLossy ? 600 : 5)), () => node.Learn(ring));
    }

    /// <summary>Ends all faults.</summary>
    public void Heal()
    {
        IsLossy = false;
        IsDetectorBlind = false;
        Cuts.Clear();
        foreach (var node in Nodes)
        {
            node.MaxDiskDelay = TimeSpan.FromMilliseconds(5);
            node.Start();
            node.Learn(Ring);
        }
    }

    public void Send(LogNode from, NodeId to, LogMessage message)
    {
        Sent++;
        if (Ring.HasSites && message is LogMessage.Accepted { Applied.Slot: var last })
            _voters[last + 1] = [.. _voters.GetValueOrDefault(last + 1, []), from.Id, to];
        if (Cuts.Contains((from.Id, to)) || Drops(from, to, message) || (IsLossy && Random.Next(25) == 0)) return;
        var epoch = from.Ring.EpochOf(Partition);
        Transmit(() => this[to].Receive(from.Id, epoch, message));
        if (IsLossy && Random.Next(20) == 0)
            After(Delay(TimeSpan.FromSeconds(5)), () => this[to].Receive(from.Id, epoch, message));
    }

    public void Transmit(Action arrive) =>
        After(TimeSpan.FromMilliseconds(0.2) + Delay(TimeSpan.FromMilliseconds(!IsLossy ? 1 : Random.Next(20) == 0 ? 800 : 10)),
            arrive);

    /// <summary>Compares a complete member's rows with those that any other had at the same slot.</summary>
    public void OnApplied(LogState state, MemoryLog disk)
    {
        if (!ChecksRows) return;
        var rows = string.Join('\n', disk.Listing);
        if (!_rowsAt.TryAdd(state.Applied.Slot, rows))
            Assert.True(_rowsAt[state.Applied.Slot] == rows, $"two members have different rows at slot {state.Applied.Slot}");
        else if (Ring.HasSites && state.Applied.Slot > 0)
            Assert.True(SiteRules.SpansSites(Ring, _voters[state.Applied.Slot]), "a batch was chosen in one site");
    }

    /// <summary>The size that the members report for their rows.</summary>
    public long RowBytes { get; set; }

    /// <summary>False while a test damages rows.</summary>
    public bool ChecksRows { get; set; } = true;

    public void AssertMembersAreEqual()
    {
        Assert.All(
            Members, member => Assert.True(member.Disk.State is { IsComplete: true, Abstains: false, Accepted.IsNone: true }));
        Assert.All(Members, member => Assert.Equal(Members[0].Disk.Listing, member.Disk.Listing));
    }
}
