using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Simulates a small cluster as plain objects, with one thread, one event queue and one random number generator. The first phase
/// injects faults. The second heals them, lets the cluster converge, and reads every key. The clients' results are recorded in
/// <see cref="History"/> and verified by <see cref="Checkers"/>.
/// <para>Messages are closures that run on the receiving node. They may be lost, duplicated, delayed and reordered, and a link
/// may be cut. Only one partition is simulated, because partitions are independent.</para>
/// </summary>
internal sealed class SimWorld
{
    private static readonly TimeSpan FaultPhase = TimeSpan.FromSeconds(60);
    private readonly PriorityQueue<Action, (TimeSpan At, int Tie)> _events = new();
    private readonly HashSet<(NodeId, NodeId)> _cuts = [];
    private HashSet<(NodeId, NodeId)> _believedCuts = [];
    private int _steps;

    private readonly Action<string>? _trace;

    public SimWorld(SimOptions options, Action<string>? trace = null)
    {
        Options = options;
        Random = new Random(options.Seed ^ 0x5EED);
        _trace = trace;
        LoadMilliseconds = options.LoadMilliseconds;
        History = new History();
        Terms = new TermChecker(this);
        Closings = new ClosingChecker(this);
        Ring = new SimRing(this, Enumerable.Range(1, options.Nodes).Select(number => new NodeId(7, (ulong)number)));
        Nodes = [.. Ring.Members.Select(id => new SimNode(this, id))];
        foreach (var node in Nodes)
            node.Start(isNew: true);
    }

    public SimOptions Options { get; }

    public Random Random { get; }

    public History History { get; }

    public TermChecker Terms { get; }

    public ClosingChecker Closings { get; }

    public SimRing Ring { get; }

    public SimNode[] Nodes { get; }

    public int LoadMilliseconds { get; private set; }

    public TimeSpan Now { get; private set; }

    /// <summary>Whether all faults have ended.</summary>
    public bool Healed { get; private set; }

    /// <summary>Whether the run has no crashes, no data loss and no moves.</summary>
    private bool IsQuiet => !Options.Crashes && !Options.Moves && !Options.Wipes && !Options.Damage;

    public IEnumerable<BucketKey> Keys =>
        Enumerable.Range(0, Options.Keys).Select(number => new BucketKey(BucketName.Default, Key.Of($"key-{number}")));

    public SimNode Node(NodeId id) => Array.Find(Nodes, node => node.Id == id)!;

    /// <summary>Runs both phases.</summary>
    public void Run()
    {
        SimFaults.Schedule(this, FaultPhase);
        for (var client = 0; client < Options.Clients; client++)
            new SimClient(this, (ulong)client + 1, FaultPhase).Start();
        RunUntil(FaultPhase + TimeSpan.FromSeconds(10));
        Heal();
        DrainHints();
        for (var round = 0; round < 40 && !Converged(); round++)
        {
            foreach (var node in Nodes)
                node.HealingRound();
            RunUntil(Now + TimeSpan.FromSeconds(15));
        }

        ReapEverything();

        // A write, or a read that repairs, loads its key twice. Two of the slowest loads would exceed the request's timeout.
        LoadMilliseconds = Math.Min(LoadMilliseconds, 200);
        foreach (var key in Keys)
            new SimClient(this, 1000, Now).FinalRead(key);
        RunUntil(Now + TimeSpan.FromSeconds(15));
    }

    /// <summary>Checks that the healed cluster elects a leader and takes a write. Called after all other checks.</summary>
    public bool IsWritable()
    {
        var write = new SimClient(this, 1001, Now).FinalWrite(Keys.First());
        RunUntil(Now + TimeSpan.FromSeconds(25));
        return write.Acked is not null;
    }

    public void Trace(NodeId node, Func<string> what) => _trace?.Invoke($"{Now:mm\\:ss\\.fff} {node.Low} {what()}");

    /// <summary>Schedules an action after a delay.</summary>
    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, Random.Next()));

    public TimeSpan Milliseconds(int from, int to) => TimeSpan.FromMilliseconds(Random.Next(from, to));

    /// <summary>Sends a message: an action that runs at the receiver, if it gets there.</summary>
    public void Send(NodeId from, NodeId to, Action<SimNode> message)
    {
        if (from == to)
        {
            After(TimeSpan.Zero, () => Deliver(to, message));
            return;
        }

        if (!Healed && (_cuts.Contains((from, to)) || Random.NextDouble() < Options.Loss))
            return;
        var copies = !Healed && Random.NextDouble() < Options.Duplication ? 2 : 1;
        for (var copy = 0; copy < copies; copy++)
        {
            var late = !Healed && Random.NextDouble() < Options.Lateness;
            After(late ? Milliseconds(500, 30_000) : Milliseconds(1, 40), () => Deliver(to, message));
        }
    }

    /// <summary>Returns a node's view of whether another is reachable. It is mostly correct, but lags by a few seconds.</summary>
    public bool CanReach(NodeId from, NodeId to)
    {
        if (Options.Terms)
            return Node(from).Health.IsReachable(to);
        var truth = from == to || (Node(to).IsUp && !_believedCuts.Contains((from, to)) && !_believedCuts.Contains((to, from)));
        return Healed || from == to || Random.NextDouble() >= 0.05 ? truth : !truth;
    }

    public bool IsConnected(NodeId from, NodeId to) =>
        Node(to).IsUp && !_cuts.Contains((from, to)) && !_cuts.Contains((to, from));

    /// <summary>Has each node's <see cref="SimHealth"/> notice the present faults, after its own delay.</summary>
    public void NoticeFaults()
    {
        if (!Options.Terms || Now == TimeSpan.Zero)
            return;
        var longest = Random.Next(3) == 0 ? 3_000 : 300;
        foreach (var node in Nodes.Where(node => node.IsUp))
            node.Later(Milliseconds(10, longest), node.Health.Refresh);
    }

    public void Cut(IEnumerable<NodeId> side, bool oneWay)
    {
        var here = side.ToHashSet();
        foreach (var inside in Ring.Members.Where(here.Contains))
        {
            foreach (var outside in Ring.Members.Where(id => !here.Contains(id)))
            {
                _cuts.Add((inside, outside));
                if (!oneWay)
                    _cuts.Add((outside, inside));
            }
        }

        NoticeCuts();
    }

    public void Uncut()
    {
        _cuts.Clear();
        NoticeCuts();
    }

    private void NoticeCuts()
    {
        NoticeFaults();
        var cuts = _cuts.ToHashSet();
        After(Milliseconds(0, 6_000), () => _believedCuts = Healed ? [] : cuts);
    }

    private void Deliver(NodeId to, Action<SimNode> message)
    {
        if (Node(to) is { IsUp: true } node)
            message(node);
    }

    private void RunUntil(TimeSpan end)
    {
        while (_events.TryPeek(out _, out var next) && next.At <= end)
        {
            Now = next.At;
            _events.Dequeue()();
            if (++_steps > 400_000)
                throw new InvalidOperationException("The run does not come to rest.");
        }

        Now = end;
    }

    private void Heal()
    {
        Healed = true;
        _cuts.Clear();
        NoticeFaults();
        _believedCuts.Clear();
        foreach (var node in Nodes.Where(node => !node.IsUp))
            node.Start(isNew: false);
        RunUntil(Now + TimeSpan.FromSeconds(40));
    }

    /// <summary>
    /// Hints, and the ranges marked dirty instead of hints, must alone bring every acknowledged write to every primary, unless a
    /// crash or a disk fault lost something.
    /// </summary>
    private void DrainHints()
    {
        if (!IsQuiet)
            return;
        for (var round = 0; round < 10; round++)
        {
            foreach (var node in Nodes)
                node.DeliverHints();
            RunUntil(Now + TimeSpan.FromSeconds(6));
        }

        Checkers.CheckHintsDelivered(this);
    }

    /// <summary>
    /// Every deleted key must be reaped after a few exchanges and reap rounds, whichever node minted it and whatever was lost.
    /// </summary>
    private void ReapEverything()
    {
        for (var round = 0; round < 12 && Checkers.IsAnythingDead(this); round++)
        {
            foreach (var node in Nodes)
                node.HealingRound();
            RunUntil(Now + TimeSpan.FromSeconds(15));
        }

        if (Checkers.IsAnythingDead(this))
            History.Violations.Add("I4: a deleted key is never forgotten");
    }

    private bool Converged()
    {
        if (Ring.IsMoving)
            return false;
        var primaries = Ring.List.Primaries.Select(Node).ToArray();
        return Nodes.All(node => !node.HasHints && !node.Retirement.IsWaiting)
            && primaries.All(node => node.Replica!.Meta.IsWhole && node.Replica.PendingCalls == 0
                && node.Disk.Damaged.Count == 0 && node.Replica.Tree.Root == primaries[0].Replica!.Tree.Root);
    }
}
