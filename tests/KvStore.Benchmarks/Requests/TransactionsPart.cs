namespace KvStore.Benchmarks.Requests;

/// <summary>Compares the rates of transactions that set two keys: with one hash tag, and without tags.</summary>
internal static class TransactionsPart
{
    private const string Heading = "`MULTI` with two `SET`s";

    private static readonly (string Name, CommandTemplate Write)[] Kinds =
    [
        ("one tag", CommandTemplate.Transaction(key => $"{{{key}}}:one", key => $"{{{key}}}:other")),
        ("across partitions", CommandTemplate.Transaction(key => $"one:{key}", key => $"other:{key}")),
    ];

    public static void Print(Testbed testbed) => testbed.BesideRedis(Heading, redis =>
    {
        var (plan, own) = (testbed.Plan, testbed.SharedCluster());
        var loads = (
            from shape in (Workload[])[Workload.Concurrent, Workload.Sequential]
            from kind in Kinds
            select (Title: $"{kind.Name}, {shape.Connections} at a time", Load: shape.Only(kind.Write))).ToList();
        own.WarmUp([.. loads.Select(load => load.Load)], plan.WarmUp);
        Report.ComparisonHead(Heading, own.Name, redis.Name);
        foreach (var (title, load) in loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(load), () => redis.Measure(load));
            Report.Compare(title, Figure.Rate, pair);
            Report.Compare("", Figure.P99, pair);
            Report.Compare("", Figure.Cpu, pair);
        }
        Report.Errors(own, redis);
    });

    /// <summary>Compares transactions across partitions with the last release's, on new clusters with no other load.</summary>
    public static void PrintBesideRelease(Testbed testbed)
    {
        var (plan, load) = (testbed.Plan, Workload.Concurrent.Only(Kinds[^1].Write));
        using var current = testbed.StartSecondCluster(plan.App);
        var own = Warm(Testbed.ThisBuild, current);
        using var released = testbed.StartCluster(plan.Beside ?? LastRelease.App, 3);
        var other = Warm(LastRelease.Name, released);
        Report.ComparisonHead($"{Heading}, beside release {other.Name}", own.Name, other.Name);
        var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(load), () => other.Measure(load));
        Report.Compare($"{Kinds[^1].Name}, {load.Connections} at a time", Figure.Rate, pair);
        Report.Compare("", Figure.P99, pair);
        Report.Compare("", Figure.Cpu, pair);
        Report.Compare("", Figure.Garbage, pair);
        Report.Errors(own, other);

        Subject Warm(string name, NodeGroup cluster)
        {
            Testbed.WaitUntilServing(cluster);
            var subject = Subject.Of(name, plan, cluster);
            subject.WarmUp([load], plan.WarmUp);
            return subject;
        }
    }
}
