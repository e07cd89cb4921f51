namespace KvStore.Simulator.Expectations;

/// <summary>
/// The faults that a test has injected, and the times at which the cluster had recovered from them. It decides which requests
/// may have run on a side without the majority. Nodes are numbered from 0. Owner: the code that injects the faults.
/// <para>Invariant: a fault that is not recorded excuses nothing. A slow node or network is no fault.</para>
/// </summary>
internal sealed class FaultLog(int nodes)
{
    private const int Copies = 3, Majority = 2;

    private readonly List<InjectedFault> _faults = [];
    private readonly List<TimeSpan> _reconnections = [];
    private readonly List<(TimeSpan Began, TimeSpan Ended)> _healings = [];

    /// <summary>The number of nodes that have ever been started.</summary>
    public int Nodes { get; set; } = nodes;

    /// <summary>The largest difference that any two clocks of nodes and clients have had.</summary>
    public TimeSpan ClockSkew { get; set; }

    /// <summary>Records that a node stops, is killed, or cannot use its disk.</summary>
    public InjectedFault Down(TimeSpan now, int node) => Add(new InjectedFault(now, [node], others: null));

    /// <summary>Records that a node has lost data, or has yet to receive it. End the fault when the node is complete.</summary>
    public InjectedFault Incomplete(TimeSpan now, int node) =>
        Add(new InjectedFault(now, [node], others: null) { IsLossOfData = true });

    /// <summary>Records a network partition between some nodes and all others.</summary>
    public InjectedFault Split(TimeSpan now, IReadOnlyCollection<int> side) =>
        Add(new InjectedFault(now, side, [.. Enumerable.Range(0, Nodes).Except(side)]));

    /// <summary>Records that nodes may not hear from others: a one-way cut, broken connections, or a paused process.</summary>
    public InjectedFault Disturb(TimeSpan now, IReadOnlyCollection<int> side, IReadOnlyCollection<int>? others = null) =>
        Add(new InjectedFault(now, side, others ?? [.. Enumerable.Range(0, Nodes).Except(side)]) { IsPartial = true });

    /// <summary>Records that all running nodes report each other as reachable. Faults that have ended excuse no more.</summary>
    public void Reconnected(TimeSpan now) => _reconnections.Add(now);

    /// <summary>Records that healing has delivered, by its end, every write that was acknowledged before it began.</summary>
    public void Healed(TimeSpan began, TimeSpan ended) => _healings.Add((began, ended));

    /// <summary>Whether a call that got a result must have reached a majority of its key's complete primaries.</summary>
    public bool HadMajority(UserCall call)
    {
        if (call.Request.NeedsMajority) return true;
        var faults = _faults.FindAll(fault => fault.Began <= call.Ended && call.Began <= NoticedEndOf(fault));

        // A result takes two nodes. Without fallbacks, these are a majority of the primaries.
        var hasOnlyCompletePrimaries = Nodes <= Copies && !faults.Exists(fault => fault.IsLossOfData);
        if (hasOnlyCompletePrimaries) return true;

        // The node that received the request may have passed it on to any node that it reaches.
        var coordinators = Enumerable.Range(0, Nodes)
            .Where(node => call.Node is not { } entry || !faults.Exists(fault => fault.Separates(entry, node, call)));
        var primaries = call.Primaries ?? [.. Enumerable.Range(0, Nodes)];
        return coordinators.All(coordinator =>
            primaries.Count(primary => faults.Exists(fault => fault.Hides(primary, from: coordinator))) <= Copies - Majority);
    }

    /// <summary>Returns the time after which every request with a majority must see, or replace, a write.</summary>
    public TimeSpan CountsFrom(UserCall write)
    {
        if (!write.IsAcknowledged) return TimeSpan.MaxValue;
        if (HadMajority(write)) return write.Ended;
        return _healings.Where(healing => healing.Began >= write.Ended).Select(healing => healing.Ended)
            .DefaultIfEmpty(TimeSpan.MaxValue).Min();
    }

    private TimeSpan NoticedEndOf(InjectedFault fault) =>
        _reconnections.Where(time => time >= fault.Ended).DefaultIfEmpty(TimeSpan.MaxValue).Min();

    private InjectedFault Add(InjectedFault fault)
    {
        _faults.Add(fault);
        return fault;
    }
}
