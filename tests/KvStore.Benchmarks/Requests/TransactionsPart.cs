namespace KvStore.Benchmarks.Requests;

/// <summary>Compares the rates of transactions that set two keys: with one hash tag, and without tags.</summary>
internal static class TransactionsPart
{
    private const string Heading = "`MULTI` with two `SET`s";

    public static readonly CommandTemplate AcrossPartitions =
        CommandTemplate.Transaction(key => $"one:{key}", key => $"other:{key}");

    private static readonly (string Name, CommandTemplate Write)[] Kinds =
    [
        ("one tag", CommandTemplate.Transaction(key => $"{{{key}}}:one", key => $"{{{key}}}:other")),
        ("across partitions", AcrossPartitions),
    ];

    public static void Print(Testbed testbed) => testbed.BesideRedis(Heading, redis =>
    {
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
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
}
