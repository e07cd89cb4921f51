namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Compares the loads whose speed depends on the order of commands with the last release: pipelines, hot keys, a shared
/// connection, and commands on several keys.
/// </summary>
internal sealed class PipelinesPart(RequestsPlan plan, Subject own, Subject released)
{
    private const int KeysOfCommand = 10;

    /// <summary>Moves go both ways at random, so lists of this length do not run empty.</summary>
    private const int ListLength = 64;

    public static IReadOnlyDictionary<string, Action<PipelinesPart>> Loads { get; } =
        new OrderedDictionary<string, Action<PipelinesPart>>
        {
            ["pipelines"] = part => part.ComparePipelines(),
            ["one-key"] = part => part.CompareHotKeys(),
            ["shared"] = part => part.CompareSharedConnection(),
            ["several-keys"] = part => part.CompareSeveralKeys(),
        };

    private Subject[] Both => [own, released];

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        using var ownCluster = testbed.StartSecondCluster(plan.App, size: plan.Nodes);
        var own = testbed.Warm(Testbed.ThisBuild, ownCluster);
        using var releasedCluster = testbed.StartCluster(plan.Beside ?? LastRelease.App, plan.Nodes);
        var released = testbed.Warm(LastRelease.Name, releasedCluster);

        Report.ComparisonHead($"Pipelines and commands on several keys, with {plan.Nodes} nodes", own.Name, released.Name);
        var part = new PipelinesPart(plan, own, released);
        foreach (var compare in plan.Loads) compare(part);
        Report.Errors(own, released);
    }

    private void ComparePipelines()
    {
        Compare(Workload.Concurrent.Title, Workload.Concurrent);
        Compare($"{Workload.Pipelined.Title}, uniform keys", Workload.Pipelined);
        Compare($"{Workload.Pipelined.Title}, Zipfian keys", Workload.Pipelined with { IsZipfian = true });
    }

    private void CompareHotKeys()
    {
        foreach (var write in CommandTemplate.HotKeyWrites)
        {
            var pipeline = new Workload(Connections: 1, Depth: 256, ReadPercent: 0) { Write = write };
            Compare($"a pipeline of `{write.Name}`, distinct keys", pipeline);
            Compare($"a pipeline of `{write.Name}`, one key", pipeline with { Keys = 1 });
        }
    }

    private void CompareSharedConnection()
    {
        using var ownLoad = new SharedConnectionLoad(own, plan.Keys);
        using var releasedLoad = new SharedConnectionLoad(released, plan.Keys);
        Compare(
            $"StackExchange.Redis, {SharedConnectionLoad.Callers} callers on one connection",
            (subject, seconds) => (subject == own ? ownLoad : releasedLoad).RunFor(seconds));
    }

    private void CompareSeveralKeys()
    {
        var load = Workload.Concurrent with { Keys = Math.Max(1, plan.Keys / KeysOfCommand) };
        var setMany = load.Only(CommandTemplate.SetMany(KeysOfCommand));
        foreach (var subject in Both)
        {
            subject.WriteEachKey(setMany);
            subject.WriteEachKey(load.Only(CommandTemplate.Push("left", ListLength)));
            subject.WriteEachKey(load.Only(CommandTemplate.Push("right", ListLength)));
        }
        Compare("`MULTI` across two partitions", Workload.Concurrent.Only(TransactionsPart.AcrossPartitions));
        Compare(
            "`LMOVE` without a tag",
            load with { Read = CommandTemplate.Move("left", "right"), Write = CommandTemplate.Move("right", "left") });
        Compare($"`MSET` of {KeysOfCommand} keys", setMany);
        var getMany = load with { ReadPercent = 100, Read = CommandTemplate.GetMany(KeysOfCommand) };
        Compare($"`MGET` of {KeysOfCommand} keys", getMany);
    }

    private void Compare(string title, Workload load) => Compare(title, (subject, seconds) => subject.RunFor(load, seconds));

    private void Compare(string title, Func<Subject, int, LoadResult> runFor)
    {
        foreach (var subject in Both) subject.WarmUp(title, seconds => runFor(subject, seconds));
        var pair = Rounds.Alternate(plan.Rounds, () => Measure(own), () => Measure(released));
        Report.Compare(title, Figure.Rate, pair);
        Report.Compare("", Figure.P99, pair);
        Report.Compare("", Figure.Cpu, pair);

        Sample Measure(Subject subject) => subject.Measure(() => runFor(subject, plan.Seconds));
    }
}
