using System.Diagnostics;
using System.Globalization;

namespace KvStore.Benchmarks.Journals;

/// <summary>A <see cref="JournalWorker"/> in a child process, which ends when this one does.</summary>
internal sealed class WorkerProcess(string kind, string settings) : IDisposable
{
    public const int Nodes = 3;

    private readonly Process _process = Process.Start(
        new ProcessStartInfo("dotnet", [typeof(WorkerProcess).Assembly.Location, JournalWorker.Command, kind, settings])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            // Otherwise three workers on a small machine compile for minutes.
            Environment = { ["DOTNET_TieredPGO"] = "0", ["DOTNET_EnableWriteXorExecute"] = "0" },
        })!;

    public int ProcessId => _process.Id;

    public static WorkerProcess On(PostgresServer server) => new("sql", SettingsFor(server.ConnectionString));

    /// <summary>Starts a cluster of applications that share a database, and its limit of 100 connections.</summary>
    public static List<WorkerProcess> ShardedOn(PostgresServer server, int portOffset) =>
        [.. Enumerable.Range(0, Nodes).Select(node => new WorkerProcess("sharded-sql", $"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
            {MemberSettings(node, portOffset)}
            {SettingsFor(server.ConnectionString + ";Maximum Pool Size=30")}
            """))];

    /// <summary>Starts a cluster of applications, each with an embedded node.</summary>
    public static List<WorkerProcess> Embedded(string allocation, string directory, int portOffset, string layout = "") =>
        [.. Enumerable.Range(0, Nodes).Select(node => new WorkerProcess(allocation, $$"""
            {{MemberSettings(node, portOffset)}}
            kv-store { cluster.initial-nodes = {{Nodes}}, storage.directory = "{{directory}}/{{allocation}}-{{node}}" }
            {{layout}}
            """))];

    /// <summary>Returns the next answer, which is at first that the worker is ready. Other output is its log.</summary>
    public double[] Read()
    {
        while (_process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split(' ') is ["=", .. var numbers])
                return Array.ConvertAll(numbers, number => double.Parse(number, CultureInfo.InvariantCulture));
            Console.Error.WriteLine(line);
        }
        throw new IOException($"The {kind} worker has ended.");
    }

    public double[] Ask(string step)
    {
        _process.StandardInput.WriteLine(step);
        return Read();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static string MemberSettings(int node, int portOffset) => $"""
        akka.remote.dot-netty.tcp.port = {4053 + portOffset + node}
        akka.cluster.seed-nodes = ["akka.tcp://app@127.0.0.1:{4053 + portOffset}"]
        """;

    private static string SettingsFor(string connection)
    {
        var database = $$"""{ connection-string = "{{connection}}", provider-name = "PostgreSQL.15" }""";
        return $$"""
            akka.persistence.journal { plugin = "akka.persistence.journal.sql", sql {{database}} }
            akka.persistence.snapshot-store { plugin = "akka.persistence.snapshot-store.sql", sql {{database}} }
            akka.persistence.query.journal.sql {{database}}
            """;
    }
}
