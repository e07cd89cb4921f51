using KvStore.Benchmarks.Requests.Peers;
using KvStore.Client;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures each main kind of request beside its baseline, on one cluster of each release.</summary>
internal static class SummaryPart
{
    private const string Table = "items";

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        using var ownCluster = testbed.StartCluster(plan.App, 3, servesDynamoDb: true);
        using var otherCluster = testbed.StartSecondCluster(plan.Beside ?? LastRelease.App, servesDynamoDb: true);
        Subject[] nodes =
            [StrongPart.Warm(testbed, Testbed.ThisBuild, ownCluster), StrongPart.Warm(testbed, LastRelease.Name, otherCluster)];
        Subject[] ports =
        [
            DynamoDbPart.SubjectOf($"{Testbed.ThisBuild}'s tables", plan, ownCluster),
            DynamoDbPart.SubjectOf($"{LastRelease.Name}'s tables", plan, otherCluster),
        ];
        using KvClient ownClient = DotnetLoad.Connect(ownCluster), otherClient = DotnetLoad.Connect(otherCluster);
        foreach (var subject in nodes) subject.WriteEachKey(CommandTemplate.Set);
        foreach (var subject in ports) DynamoDbPart.CreateTable(subject, Table);
        (string Title, Subject[] Both, Func<Subject, int, LoadResult> RunFor)[] loads =
        [
            ("strong bucket", nodes, (subject, seconds) => subject.RunFor(StrongPart.Strong(Workload.Concurrent), seconds)),
            (".NET client", nodes,
                (subject, seconds) =>
                    DotnetLoad.RunFor(subject == nodes[0] ? ownClient : otherClient, subject, plan.Keys, seconds)),
            (Workload.Pipelined.Title, nodes, (subject, seconds) => subject.RunFor(Workload.Pipelined, seconds)),
            (Workload.Sequential.Title, nodes, (subject, seconds) => subject.RunFor(Workload.Sequential, seconds)),
            ("`PutItem` of 1 KB", ports, DynamoDbPart.Put(Table, plan.Keys, _ => "").RunFor),
        ];

        Report.ComparisonHead("Beside the last release, with 64 connections unless stated", Testbed.ThisBuild, LastRelease.Name);
        foreach (var (title, both, runFor) in loads)
        {
            foreach (var subject in both) subject.WarmUp(title, seconds => runFor(subject, seconds));
            var pair = Rounds.Alternate(plan.Rounds, () => Measure(both[0]), () => Measure(both[1]));
            Report.Compare(title, Figure.Rate, pair);
            foreach (var figure in (Figure[])[Figure.Cpu, Figure.LoadCpu, Figure.Garbage]) Report.Compare("", figure, pair);

            Sample Measure(Subject subject) => subject.Measure(() => runFor(subject, plan.Seconds));
        }
        Report.Errors([.. nodes, .. ports]);
        PeersPart.Print(testbed, nodes[0], [PeerKind.Valkey]);
        CommandsPart.Print(plan, nodes[0], plan.WarmUp * 2 / 3);
    }
}
