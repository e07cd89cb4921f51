using System.Diagnostics;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares the full rate, without and with a continuous backup, with that of a build that has neither.</summary>
internal static class FollowerPart
{
    /// <summary>A follower works once in this many seconds, on the writes of the period before.</summary>
    private const int Period = 5;

    private static readonly Workload[] Loads = [Workload.Concurrent, Workload.Pipelined];

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        using var ownNodes = testbed.StartSecondCluster(plan.App);
        using var otherNodes = testbed.StartCluster(plan.Beside ?? LastRelease.App, 3);
        var own = testbed.Warm(Testbed.ThisBuild, ownNodes);
        var other = testbed.Warm(plan.Beside is null ? LastRelease.Name : "the other build", otherNodes);
        Report.ComparisonHead("Stamps without a backup; the target for the rate is 0.98", own.Name, other.Name);
        foreach (var load in Loads)
            Compare(load, Rounds.Alternate(3 * plan.Rounds, () => own.Measure(load), () => other.Measure(load)));

        using var follower = new BackupFollower(
            ownNodes, Path.Combine(testbed.Folder, "followed"), "dotnet", ownNodes[1].Build.Cli);
        follower.CatchUp().GetAwaiter().GetResult();
        var followed = new Subject(
            "with a follower", plan, own.Endpoints, [.. own.ProcessIds, follower.Process.Id], ownNodes.Nodes);
        followed.WarmUp(Loads, Math.Min(plan.WarmUp, 2 * Period));
        var behind = 0.0;
        Report.ComparisonHead("With `kv backup --follow` on the same machine; the target is 0.85", own.Name, other.Name);
        foreach (var load in Loads)
        {
            Compare(load, Rounds.Alternate(
                plan.Rounds, () => MeasureFollowed(load), () => other.Measure(() => other.RunFor(load, 2 * Period))));
        }
        Console.WriteLine($"\nThe last write was restorable at most {behind:F1} s after the load.");
        Report.Errors(own, followed, other);

        // The follower has its full work during the measurement, and none during that of the other build.
        Sample MeasureFollowed(Workload load)
        {
            followed.RunFor(load, Period);
            var sample = followed.Measure(() => followed.RunFor(load, 2 * Period));
            var clock = Stopwatch.StartNew();
            follower.CatchUp().GetAwaiter().GetResult();
            behind = Math.Max(behind, clock.Elapsed.TotalSeconds);
            return sample;
        }
    }

    private static void Compare(Workload load, Rounds[] pair)
    {
        Report.Compare(load.Title, Figure.Rate, pair);
        Report.Compare("", Figure.P99, pair);
        Report.Compare("", Figure.Cpu, pair);
    }
}
