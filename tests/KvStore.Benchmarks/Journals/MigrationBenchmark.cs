using System.Diagnostics;
using System.Globalization;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;
using Npgsql;

namespace KvStore.Benchmarks.Journals;

/// <summary>
/// `./kv bench migration`: imports tagged events from PostgreSQL into three nodes. Before and after that, actors persist such
/// events in the same cluster, and their higher rate counts.
/// </summary>
internal sealed class MigrationBenchmark(Options options, NodeGroup cluster, PostgresServer server)
{
    private const int MinRatio = 5, MaxMiB = 512;

    private static readonly Options.Option[] Known =
    [
        new("events", "N", "1000000", "the events to import, each of 100 bytes and with one tag"),
        new("ids", "N", "100", "the persistence ids, which take turns"),
        new("warmup", "SECONDS", "40", "the actors' load before their first round"),
        new("seconds", "SECONDS", "10", "the length of each of their three rounds"),
        new("export", null, "", "also exports the events again"),
        new("port-offset", "N", "700", "added to the default ports"),
        new("app", "DIR", "", "the built programs. Empty: artifacts/app of this checkout"),
    ];

    private readonly int _events = options.Number("events", 1, 100_000_000), _ids = options.Number("ids", 1, 100_000_000);

    public static int Run(string[] arguments) => Options.Run("migration", Known, arguments, options =>
    {
        var offset = options.Number("port-offset", 0, 50_000);
        var directory = Directory.CreateTempSubdirectory("kv-bench-");
        try
        {
            Console.WriteLine(MachineFacts.Collect().ToJsonString());
            using var server = new PostgresServer(5432 + offset);
            using var cluster = new NodeSetup(RequestsPlan.AppOf(options)).Start(3, directory.FullName, offset);
            new MigrationBenchmark(options, cluster, server).Measure();
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    });

    /// <summary>Returns 0 for a process that has ended.</summary>
    private static double PeakMiB(int pid)
    {
        try
        {
            var line = File.ReadLines($"/proc/{pid}/status")
                .FirstOrDefault(one => one.StartsWith("VmHWM", StringComparison.Ordinal));
            return line is null ? 0 : double.Parse(line["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    private void Measure()
    {
        Fill();
        using var actors = new WorkerProcess(
            "client", $"akka.persistence.journal.kvstore.contact-points = [\"{cluster.Contact(1)}\"]");
        actors.Read();
        actors.Ask($"tagged {options.Number("warmup", 1, 150)}");
        Report.Row("step", "events/s", "seconds", "peak memory of kv, MiB");
        Console.WriteLine("|---|---:|---:|---:|");
        var before = Persist("before");
        var (rate, peak) = Kv("import", _events, "import");
        Persist("while the nodes compact");
        Kv("the last run, without new events", 0, "import", "--finish");
        var ratio = rate / Math.Max(before, Persist("afterwards"));
        if (options.Flag("export")) Kv("export", _events, "export", "--replace", "--offset", $"{EventWriter.Tag}=1");
        Console.WriteLine($"\nThe import has {ratio:F1} times the actors' rate, with a target of {MinRatio}.");
        Console.WriteLine(
            $"It took {peak:F0} MiB, with a limit of {MaxMiB}. "
            + $"The peak of a node was {cluster.Nodes.Max(node => PeakMiB(node.Pid)):F0} MiB.");

        double Persist(string when)
        {
            var seconds = options.Number("seconds", 1, 150);
            var persisted = actors.Ask($"tagged {seconds}")[0];
            Report.Row($"{JournalWorker.Actors} actors, {when}", $"{persisted:N0}", $"{seconds}", "");
            return persisted;
        }
    }

    /// <summary>The plugin creates the tables. It would need minutes to fill them, so one of its rows is the model.</summary>
    private void Fill()
    {
        using (var worker = WorkerProcess.On(server))
        {
            worker.Read();
            worker.Ask("tagged 1");
        }
        using var database = NpgsqlDataSource.Create($"{server.ConnectionString};Command Timeout=0");
        using var fill = database.CreateCommand($"""
            CREATE TEMP TABLE model AS SELECT * FROM journal LIMIT 1;
            TRUNCATE journal, tags RESTART IDENTITY;
            INSERT INTO journal (deleted, persistence_id, sequence_number, created, message, identifier, manifest, writer_uuid)
            SELECT false, 'writer-' || n % {_ids}, n / {_ids} + 1, created + n,
                substr(sha512(int8send(n)) || sha512(int4send(n)), 1, 100), identifier, manifest, writer_uuid
            FROM model, generate_series(0, {_events - 1}) n;
            INSERT INTO tags (ordering_id, tag, persistence_id, sequence_nr)
            SELECT ordering, '{EventWriter.Tag}', persistence_id, sequence_number FROM journal
            """);
        fill.ExecuteNonQuery();
        foreach (var statement in (string[])["VACUUM ANALYZE journal, tags", "CHECKPOINT"])
        {
            using var settle = database.CreateCommand(statement);
            settle.ExecuteNonQuery();
        }
    }

    /// <summary>The time includes the start of the process.</summary>
    private (double Rate, double PeakMiB) Kv(string step, int events, params string[] arguments)
    {
        var clock = Stopwatch.StartNew();
        var peak = 0.0;
        string[] line =
        [
            Path.Combine(RequestsPlan.AppOf(options), "KvStore.Cli.dll"), "journal", .. arguments, "--json",
            "--bucket", "imported", "--postgres", server.ConnectionString, "--node", $"127.0.0.1:{cluster.HttpPort(1)}",
        ];
        using var kv = Process.Start(new ProcessStartInfo("dotnet", line) { RedirectStandardOutput = true })!;
        while (!kv.WaitForExit(50)) peak = Math.Max(peak, PeakMiB(kv.Id));
        var seconds = clock.Elapsed.TotalSeconds;
        var output = kv.StandardOutput.ReadToEnd();
        if (kv.ExitCode != 0 || !output.Contains($"\"events\":{_events},", StringComparison.Ordinal))
            throw new IOException(output);
        Report.Row(step, events == 0 ? "" : $"{events / seconds:N0}", $"{seconds:F1}", $"{peak:F0}");
        return (events / seconds, peak);
    }
}
