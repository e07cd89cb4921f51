using System.Diagnostics;
using KvStore.Benchmarks.Bulk;
using KvStore.Benchmarks.Scale;

namespace KvStore.Benchmarks.Moves;

/// <summary>
/// Measures one ring change of a running cluster. The new node's start is a period of its own, so that its cost is not
/// taken for that of the move.
/// </summary>
internal sealed class MoveRun(ScalePlan plan, ScaleCluster cluster, IDataSet data, MoveCase change)
{
    public const int NewNode = ScaleCluster.Nodes + 1;

    private const int LostNode = ScaleCluster.Nodes, WarmUpFactor = 3;

    /// <summary>Less than all, because partitions differ in size, and the load adds tables.</summary>
    private const double FreedShare = 0.8;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    private readonly List<MovePeriod> _periods = [];
    private readonly Dictionary<int, int> _pids =
        Enumerable.Range(1, ScaleCluster.Nodes).ToDictionary(node => node, cluster.Processes.Pid);

    private readonly HttpApi _api = cluster.Processes.Api(1);
    private WriteLoad? _load;

    public MoveResult Measure()
    {
        ProcessorLoad.AwaitIdle();
        var copy = cluster.TimeCopyOfTables(LostNode);
        using var load = change.HasWrites ? StartLoad() : null;
        _load = load;
        var before = change.HasWrites ? Period("before", Pause) : null;
        if (!change.IsJoin) LoseNode();
        Period("the new node starts", StartNewNode);
        if (change.HasWrites) Period("the new node waits", Pause);

        var movingShare = PlanChange();
        var movingBytes = (long)(copy.Bytes * movingShare);
        var bytesBefore = cluster.TableBytes;
        cluster.EvictTables();
        var move = Period("the move", Move);
        var freedSeconds = change.IsJoin ? TimeFreeing(bytesBefore - (long)(FreedShare * movingBytes)) : double.NaN;
        data.Check(cluster);
        return new MoveResult(data, change, movingBytes, copy.Seconds * movingShare, _periods, before, move)
        {
            Rate = load?.Rate ?? 0,
            FreedSeconds = freedSeconds,
        };
    }

    private static double ProcessorSecondsOf(int pid)
    {
        using var process = Process.GetProcessById(pid);
        return process.TotalProcessorTime.TotalSeconds;
    }

    private WriteLoad StartLoad()
    {
        var load = new WriteLoad(data.Connect(cluster.Processes, nodes: change.IsJoin ? ScaleCluster.Nodes : LostNode - 1));
        load.WarmUp(WarmUpFactor * plan.Seconds, plan.Moves.Rate);
        return load;
    }

    private void Pause() => Thread.Sleep(TimeSpan.FromSeconds(plan.Seconds));

    private void LoseNode()
    {
        cluster.Kill(LostNode);
        _pids.Remove(LostNode);
        if (change.HasWrites) Period("a node is down", Pause);
    }

    private void StartNewNode()
    {
        cluster.Kv(change.IsJoin ? ["join"] : ["replace", $"{LostNode}"]);
        _pids[NewNode] = cluster.Processes.Pid(NewNode);
    }

    /// <summary>Returns the share of the partitions that the new node receives.</summary>
    private double PlanChange()
    {
        var partitions = _api.Number("ring", "partitions").GetAwaiter().GetResult();
        var moves = _api.Get("ring/plan").GetAwaiter().GetResult().GetProperty("moves").EnumerateArray();
        return (double)moves.Count(move => move.GetProperty("fills").GetArrayLength() > 0) / partitions;
    }

    /// <summary>It uses HTTP, because a process of kv would compete with the nodes.</summary>
    private void Move()
    {
        _api.Post("ring/commit").GetAwaiter().GetResult();
        ScaleCluster.Await("the ring change", () =>
        {
            Thread.Sleep(LookEvery);
            return !_api.Get("ring").GetAwaiter().GetResult().GetProperty("changing").GetBoolean();
        });
    }

    /// <summary>Returns the seconds until the old nodes' tables have shrunk to a size, or infinity if they have not.</summary>
    private double TimeFreeing(long bytes)
    {
        var isFreed = false;
        var period = Period("freeing the space", () =>
        {
            var clock = Stopwatch.StartNew();
            while (cluster.TableBytes > bytes && clock.Elapsed.TotalSeconds < plan.Moves.SpaceWaitSeconds)
                Thread.Sleep(LookEvery);
            isFreed = cluster.TableBytes <= bytes;
        });
        return isFreed ? period.Seconds : double.PositiveInfinity;
    }

    private MovePeriod Period(string name, Action action)
    {
        var usedBefore = _pids.ToDictionary(node => node.Key, node => ProcessorSecondsOf(node.Value));
        var ownBefore = Environment.CpuUsage.TotalTime;
        var machine = new ProcessorLoad();
        var clock = new Stopwatch();
        var writes = _load?.During(TimeAction);
        if (_load is null) TimeAction();
        var used = _pids.ToDictionary(
            node => node.Key, node => ProcessorSecondsOf(node.Value) - usedBefore.GetValueOrDefault(node.Key));
        var usedByLoad = Environment.CpuUsage.TotalTime - ownBefore;
        var period = new MovePeriod(name, clock.Elapsed.TotalSeconds, writes, used, usedByLoad.TotalSeconds, machine.Busy);
        _periods.Add(period);
        var slowest = writes is null ? "" : $". The slowest write of each second, in ms: {string.Join(' ', writes.Slowest)}";
        MovesPart.Progress(data, $"{change}: {name}, {period.Seconds:F1} s{slowest}");
        return period;

        void TimeAction()
        {
            clock.Start();
            action();
            clock.Stop();
        }
    }
}
