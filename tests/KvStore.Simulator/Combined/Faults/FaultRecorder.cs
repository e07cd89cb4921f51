using KvStore.Simulator.Expectations;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>Writes overlapping faults to the <see cref="FaultLog"/>, and records when the nodes have noticed their end.</summary>
internal sealed class FaultRecorder(Testbed testbed)
{
    private readonly Dictionary<int, InjectedFault> _down = [], _filling = [];
    private bool _awaitsReconnection;

    private SimulatedCluster Nodes => testbed.Nodes;

    private TimeSpan Now => testbed.World.Now;

    private FaultLog Log
    {
        get
        {
            testbed.Faults.Nodes = Nodes.Count;
            return testbed.Faults;
        }
    }

    /// <summary>Records that a node has stopped, or was added. It is down until <see cref="Observe"/> sees it serve.</summary>
    public void OnDown(int node)
    {
        if (!_down.ContainsKey(node)) _down[node] = Log.Down(Now, node);
    }

    public InjectedFault Unusable(int node) => Log.Down(Now, node);

    public InjectedFault Incomplete(int node) => Log.Incomplete(Now, node);

    public InjectedFault Split(int[] side) => Log.Split(Now, side);

    public InjectedFault Disturb(int node) => Log.Disturb(Now, [node]);

    /// <summary>Ends a fault, now or after the time for which its effects may last.</summary>
    public void End(InjectedFault fault, TimeSpan after = default) => _ = EndLater(fault, after);

    /// <summary>Records what has changed since the last call.</summary>
    public void Observe(bool isRingChanging)
    {
        var serving = testbed.Serving;
        foreach (var node in serving)
        {
            if (_down.Remove(node, out var down)) OnStarted(node, down);

            // Which nodes receive partitions follows from the plan of a change, so they are asked, but only during one.
            var isFilling = isRingChanging && Nodes.Node(node)!.IncompletePartitions > 0;
            if (isFilling && !_filling.ContainsKey(node)) _filling[node] = Incomplete(node);
            if (!isFilling && _filling.Remove(node, out var filling)) End(filling);
        }
        var running = Array.ConvertAll(serving, node => Nodes.Node(node)!);
        if (!_awaitsReconnection || !running.All(node => running.All(other => node.IsReachable(other.Settings.Id)))) return;
        Log.Reconnected(Now);
        _awaitsReconnection = false;
    }

    private void OnStarted(int node, InjectedFault down)
    {
        // A network that delays or drops new connections cuts a starting node off from some of the others.
        var options = testbed.World.Options;
        if (options.OvertakeProbability > 0 || options.HalfOpenProbability > 0) End(Disturb(node));
        End(down);
    }

    private async Task EndLater(InjectedFault fault, TimeSpan after)
    {
        if (after > TimeSpan.Zero) await testbed.World.Delay(after);
        fault.Ended = Now;
        _awaitsReconnection = true;
    }
}
