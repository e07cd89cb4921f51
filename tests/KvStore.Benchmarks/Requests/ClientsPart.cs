using System.Diagnostics;
using System.Text;
using KvStore.Benchmarks.Load;
using KvStore.Client;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares this build with the last release through the DynamoDB port, and through this build's .NET client.</summary>
internal static class ClientsPart
{
    private const int Callers = 64;

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        using var own = testbed.StartCluster(plan.App, 3, servesDynamoDb: true);
        using var other = testbed.StartSecondCluster(plan.Beside ?? LastRelease.App, servesDynamoDb: true);
        Testbed.WaitUntilServing(own);
        Testbed.WaitUntilServing(other);

        Subject[] nodes = [Subject.Of(Testbed.ThisBuild, plan, own), Subject.Of(LastRelease.Name, plan, other)];
        foreach (var subject in nodes) subject.WriteEachKey(CommandTemplate.Set);
        using (KvClient first = Connect(own), second = Connect(other))
        {
            Compare(
                "The .NET client, 50 % reads", plan, nodes,
                (subject, seconds) => Run(subject == nodes[0] ? first : second, subject, plan.Keys, seconds));
        }

        Subject[] ports =
            [DynamoDbPart.SubjectOf(Testbed.ThisBuild, plan, own), DynamoDbPart.SubjectOf(LastRelease.Name, plan, other)];
        foreach (var subject in ports) DynamoDbPart.CreateTable(subject, "items");
        Compare("`PutItem` of 1 KB", plan, ports, DynamoDbPart.Put("items", plan.Keys, _ => "").RunFor);
    }

    private static KvClient Connect(NodeGroup cluster) =>
        KvClient.ConnectAsync([cluster.Contact(1)], new KvClientOptions()).GetAwaiter().GetResult();

    private static void Compare(string title, RequestsPlan plan, Subject[] both, Func<Subject, int, LoadResult> runFor)
    {
        foreach (var subject in both) runFor(subject, plan.WarmUp);
        var pair = Rounds.Alternate(plan.Rounds, () => Measure(both[0]), () => Measure(both[1]));
        Report.ComparisonHead($"{title}, beside release {LastRelease.Name}", both[0].Name, both[1].Name);
        Report.Compare($"{Callers} at a time", Figure.Rate, pair);
        Report.Compare("", Figure.Cpu, pair);
        Report.Compare("", Figure.LoadCpu, pair);
        Report.Errors(both);

        Sample Measure(Subject subject) => subject.Measure(() => runFor(subject, plan.Seconds));
    }

    private static LoadResult Run(KvClient client, Subject subject, int keys, int seconds)
    {
        using var load = new DotnetLoadClient(client);
        var (clock, value) = (Stopwatch.StartNew(), new byte[CommandTemplate.ValueBytes]);
        long done = 0, failed = 0;
        Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Call())).GetAwaiter().GetResult();
        if (failed > 0) subject.CountErrors("failed", failed);
        return new LoadResult(done, clock.Elapsed.TotalSeconds, P99: double.NaN);

        async Task Call()
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                var key = Encoding.ASCII.GetBytes($"key:{Random.Shared.Next(keys):D8}");
                var hasSucceeded = Random.Shared.Next(2) == 0
                    ? !(await load.Get(key)).Value.IsEmpty
                    : (await load.Set(key, value)).Error is null;
                Interlocked.Increment(ref hasSucceeded ? ref done : ref failed);
            }
        }
    }
}
