using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Simulator.Combined.Audits;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Starts every node that is down, as systemd or Kubernetes does, unless a fault holds it. Only one fault at a time can hold a
/// node. A process may exit by itself only if its node has left the ring.
/// </summary>
internal sealed class Supervisor(Testbed testbed)
{
    private static readonly TimeSpan MaxRecovery = TimeSpan.FromMinutes(4);

    private readonly HashSet<int> _held = [], _leaving = [], _retired = [];
    private readonly Dictionary<int, NodeId> _ids = [];
    private readonly Dictionary<int, string> _refusals = [];
    private readonly List<(TimeSpan Time, int Node, NodeId Id, string Why)> _exits = [];
    private bool _isStopped;

    /// <summary>The newest ring that any node has served.</summary>
    public Ring Ring => field = testbed.Serving.Select(Nodes.Ring).Append(field).OfType<Ring>().MaxBy(ring => ring.Epoch)!;

    public FaultRecorder Recorder { get; } = new(testbed);

    /// <summary>The nodes that serve, and that no fault holds.</summary>
    public int[] Free => [.. testbed.Serving.Except(_held)];

    /// <summary>The last command that the operator was refused, for the report of a failure.</summary>
    public string? LastRefusal { get; set; }

    private SimulatedCluster Nodes => testbed.Nodes;

    private string WithoutId => new Unattended(testbed.World, Nodes).WithoutId;

    private IEnumerable<int> Wanted => Enumerable.Range(0, Nodes.Count).Except(_retired);

    /// <summary>Supervises the nodes until <see cref="Stop"/>.</summary>
    public Task Run() => testbed.Until(() =>
    {
        foreach (var node in testbed.Serving) _ids[node] = Nodes.Node(node)!.Settings.Id;
        foreach (var node in Wanted.Except(_held).ToList()) LookAfter(node);
        Recorder.Observe(testbed.Serving.Length > 0 && Ring.IsChanging);
        return _isStopped;
    });

    public void Stop() => _isStopped = true;

    /// <summary>Waits for a free node, by default a random one, and holds it.</summary>
    public async Task<int> Hold(int? wanted = null)
    {
        await testbed.Until(() => wanted is { } node ? Free.Contains(node) : Free.Length > 0);
        var held = wanted ?? testbed.Any(Free);
        _held.Add(held);
        return held;
    }

    public int[] HoldAllFree()
    {
        var free = Free;
        _held.UnionWith(free);
        return free;
    }

    public void Crash(int node, CrashKind kind)
    {
        Recorder.OnDown(node);
        Nodes.Crash(node, kind);
    }

    /// <summary>Starts a node that is not yet a member, and returns its index.</summary>
    public int Add(string site)
    {
        var node = Nodes.Add(testbed.Mix.IsAutomatic ? WithoutId : "", site: site);
        Recorder.OnDown(node);
        return node;
    }

    public void Release(int node) => _held.Remove(node);

    /// <summary>Waits until a node serves again, or will never be started again.</summary>
    public Task UntilBack(int node) => testbed.Until(() => Nodes.Ring(node) is not null || _retired.Contains(node));

    /// <summary>The node is not started again once it has exited by itself.</summary>
    public void ExpectDeparture(int node) => _leaving.Add(node);

    /// <summary>The node is never started again.</summary>
    public void Retire(int node) => _retired.Add(node);

    public bool IsRetired(int node) => _retired.Contains(node);

    /// <summary>Waits until exactly the supervised nodes form the ring, with intact copies and without hints.</summary>
    public async Task UntilRecovered()
    {
        var deadline = testbed.World.Now + MaxRecovery;
        while (Wanted.Select(ProblemOf).FirstOrDefault(problem => problem is not null) is { } problem)
        {
            if (testbed.World.Now > deadline) throw testbed.World.Failed($"not recovered: {problem}; {Nodes.Waits}");
            await testbed.World.Delay(TimeSpan.FromSeconds(1));
        }
    }

    public IEnumerable<string> Check() =>
        from exit in _exits
        where Ring.Contains(exit.Id)
        select $"n{exit.Node + 1} has stopped although it is a member: {exit.Why}";

    public override string ToString() =>
        string.Concat(_exits.Take(5).Select(exit => $"\n    {exit.Time.TotalSeconds,7:0.000} n{exit.Node + 1} exits: {exit.Why}"))
        + (LastRefusal is null ? "" : $"\n    last refusal: {LastRefusal}");

    private string? ProblemOf(int index)
    {
        if (Nodes.Ring(index) is not { } ring) return $"n{index + 1} does not serve";
        var node = Nodes.Node(index)!;
        var waits = string.Join(' ', node.MembershipWaits);
        var problem = ring.Epoch != Ring.Epoch || ring.IsChanging ? $"has a changing ring {waits}"
            : ring.Members.Length != Wanted.Count() ? $"has {ring.Members.Length} members {waits}"
            : !ring.Members.All(member => node.IsReachable(member.Id)) ? "does not reach all members"
            : node.Safety.Level != SafetyLevel.Safe ? $"says: {string.Join(' ', node.Safety.Problems)}"
            : Garbage.HintsOf(node).Select(hint => $"keeps {hint}").FirstOrDefault();
        return problem is null ? null : $"n{index + 1} {problem}";
    }

    private void LookAfter(int node)
    {
        if (!Nodes.Machine(node).IsUp)
        {
            _ = Start(node);
            return;
        }
        var hasRefused = _refusals.Remove(node, out var refusal);
        if (!hasRefused && !Nodes.System(node).WhenTerminated.IsCompleted) return;
        var why = refusal ?? (Nodes.Node(node)?.Stopped is { IsCompleted: true } stopped ? stopped.Result : "no reason");
        _exits.Add((testbed.World.Now, node, _ids.GetValueOrDefault(node), why));
        Crash(node, CrashKind.Reset);
        if (_leaving.Contains(node)) _retired.Add(node);
    }

    private async Task Start(int node)
    {
        if (testbed.Mix.IsAutomatic) Nodes.Set(node, WithoutId);
        var files = Nodes.Files(node);
        try
        {
            await Nodes.Start(node);
        }
        catch (Exception refusal)
        {
            // A crash replaces the files, so this tells whether the process that has refused still exists.
            if (Nodes.Files(node) == files) _refusals[node] = refusal.Message;
        }
    }
}
