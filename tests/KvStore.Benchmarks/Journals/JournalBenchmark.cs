using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Journals;

/// <summary>
/// `./kv bench journal`: the Akka.Persistence plugins beside Akka.Persistence.Sql on PostgreSQL. The subjects run one after
/// another, each in new processes.
/// </summary>
internal sealed class JournalBenchmark(Options options, string directory)
{
    private const int Nodes = 3;

    private static readonly Options.Option[] Known =
    [
        new("subjects", "LIST", "sql,client,leader,balanced",
            "sql: PostgreSQL; client: a separate cluster; leader, balanced: embedded nodes, with either shard allocation"),
        new("warmup", "SECONDS", "25", "each load before the first round"),
        new("seconds", "SECONDS", "4", "the length of a round"),
        new("rounds", "N", "5", "the number of rounds, whose median counts"),
        new("writes-only", null, "", "leaves out the queries and the recovery"),
        new("slices", "N", "8", "the slices of KvStore's journal"),
        new("no-all-events", null, "", "creates KvStore's journal without the index of all events"),
        new("port-offset", "N", "700", "added to the default ports"),
        new("app", "DIR", "", "the built programs of the separate cluster. Empty: artifacts/app of this checkout"),
    ];

    private int PortOffset => options.Number("port-offset", 0, 50_000);

    private string Layout => $"""
        akka.persistence.journal.kvstore.slices = {options.Number("slices", 1, 128)}
        akka.persistence.journal.kvstore.all-events = {(options.Flag("no-all-events") ? "off" : "on")}
        """;

    public static int Run(string[] arguments) => Options.Run("journal", Known, arguments, options =>
    {
        var directory = Directory.CreateTempSubdirectory("kv-bench-");
        try
        {
            new JournalBenchmark(options, directory.FullName).RunAll();
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    });

    private static string Beside(double rate, double first) => $"{rate:N0} ({rate / first:F2})";

    private void RunAll()
    {
        Console.WriteLine(MachineFacts.Collect().ToJsonString());
        var columns = options.Flag("writes-only") ? 3 : 7;
        Row(
            "journal", "untagged events/s", "tagged events/s", "recovered events/s",
            "to a live query at 1,000 events/s: p50, p99 (ms)",
            "the same at full load", "events/s with that query");
        Console.WriteLine($"|---|{string.Concat(Enumerable.Repeat("---:|", columns - 1))}");
        Result? first = null;
        foreach (var subject in options.Text("subjects").Split(','))
        {
            var result = subject switch
            {
                "sql" => OnPostgres(),
                "client" => OnSeparateCluster(),
                "leader" or "balanced" => OnEmbeddedNodes(subject),
                _ => throw new UsageException($"There is no subject '{subject}'."),
            };
            first ??= result;
            Row(
                result.Name, Beside(result.Untagged, first.Untagged), Beside(result.Tagged, first.Tagged),
                Beside(result.Recovery, first.Recovery), $"{result.Paced[1]:F0}, {result.Paced[2]:F0}",
                $"{result.Loaded[1]:F0}, {result.Loaded[2]:F0}", $"{result.Loaded[0]:N0}");
        }

        void Row(params string[] cells) => Report.Row(cells[..columns]);
    }

    private Result OnPostgres()
    {
        using var server = new PostgresServer(5432 + PortOffset);
        using var worker = WorkerProcess.On(server);
        worker.Read();
        return Measure(PostgresServer.Version, worker);
    }

    private Result OnSeparateCluster()
    {
        var setup = new NodeSetup(RequestsPlan.AppOf(options));
        using var cluster = setup.Start(Nodes, directory, PortOffset);
        var contact = cluster.Contact(1);
        using var worker = new WorkerProcess(
            "client", $"akka.persistence.journal.kvstore.contact-points = [\"{contact}\"]\n{Layout}");
        worker.Read();
        return Measure("KvStore, separate cluster", worker);
    }

    private Result OnEmbeddedNodes(string allocation)
    {
        var workers = WorkerProcess.Embedded(allocation, directory, PortOffset, Layout);
        try
        {
            workers.ForEach(worker => worker.Read());
            return Measure(
                $"KvStore, embedded, {(allocation == "leader" ? "entities at the leader" : "default allocation")}", workers[0]);
        }
        finally
        {
            workers.ForEach(worker => worker.Dispose());
        }
    }

    private Result Measure(string name, WorkerProcess worker)
    {
        var seconds = options.Number("seconds", 1, 100);
        foreach (var kind in (string[])["tagged", "untagged"]) worker.Ask($"{kind} {options.Number("warmup", 1, 150)}");
        var untagged = Median(() => worker.Ask($"untagged {seconds}")[0]);
        var tagged = Median(() => worker.Ask($"tagged {seconds}")[0]);
        if (options.Flag("writes-only")) return new Result(name, untagged, tagged, Recovery: 0, new double[3], new double[3]);
        // The first query also warms up its code.
        var loaded = (worker.Ask($"follow {seconds} 0"), worker.Ask($"follow {seconds} 0")).Item2;
        var paced = Enumerable.Range(0, 3).Select(_ => worker.Ask($"follow {2 * seconds} 90")).OrderBy(round => round[2])
            .ElementAt(1);
        worker.Ask("fill");
        return new Result(name, untagged, tagged, Median(() => worker.Ask("recover")[0]), paced, loaded);
    }

    private double Median(Func<double> round)
    {
        var results = Enumerable.Range(0, options.Number("rounds", 1, 99)).Select(_ => round()).Order().ToList();
        return results[results.Count / 2];
    }

    private sealed record Result(string Name, double Untagged, double Tagged, double Recovery, double[] Paced, double[] Loaded);
}
