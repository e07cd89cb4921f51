using KvStore.Cli.Help;

namespace KvStore.Benchmarks;

/// <summary>`./kv bench NAME [OPTIONS]`: one table of benchmarks, one line each.</summary>
internal static class Program
{
    private static readonly Benchmark[] Benchmarks =
    [
        new("actors", "actors and remoting: tells, asks, child actors, round trips between two processes",
            Actors.ActorsBenchmark.Run),
        new("engine", "the storage engine by itself; tests/KvStore.Benchmarks/compare-rocksdb puts RocksDB beside it",
            arguments => Engine.EngineBenchOptions.NewCommand(Engine.EngineCommand.Run).Parse(arguments).Invoke()),
        new("cluster",
            "a running cluster under load, through its Redis ports or the .NET client: "
            + "YCSB's mixes, fixed rates, CPU time per operation",
            Load.ClusterBenchmark.Run),
        new(
            "start", "the start of three nodes, and their rate until the JIT compiler is done; compares builds",
            Load.StartBenchmark.Run),
        new(
            "backup", "a full and a second backup of a cluster of its own, beside cp -r of the data directories",
            Load.BackupBenchmark.Run),
        new(
            "faults", "latency, rate and errors while one node is frozen, cut off, stalling or has a failing disk",
            Faults.FaultsBenchmark.Run),
        new(
            "requests",
            "rate, latency and cost of requests beside the last release, Redis, Valkey, Kvrocks, MongoDB, Garnet and others",
            Requests.RequestsBenchmark.Run),
        new(
            "sweep", "the processor time of every kind of operation at two sizes, beside Valkey, worst gap first",
            Sweep.SweepBenchmark.Run),
        new(
            "cost", "instructions, allocated bytes and messages of an operation, by stage and by function",
            Cost.CostBenchmark.Run),
        new(
            "capacity", "space, memory, rate and restart with a million keys and with ten million, in 512 MiB for each node",
            Capacity.CapacityBenchmark.Run),
        new(
            "scale", "requests, recovery, repair, backup, restore, import and export with up to 100 million keys",
            Scale.ScaleBenchmark.Run),
        new(
            "journal", "the Akka.Persistence plugins beside Akka.Persistence.Sql on PostgreSQL: writes, recovery, live queries",
            Journals.JournalBenchmark.Run),
        new(
            "migration", "kv journal import of a million events from PostgreSQL, beside 100 actors that persist them",
            Journals.MigrationBenchmark.Run),
        new(
            "overload", "40,000 writes in flight in each policy: rate, errors, elections, and the latency of another client",
            Overload.OverloadBenchmark.Run),
        new("cache", "a bucket that evicts: its size under load, its hit rate, and its speed", Caches.CacheBenchmark.Run),
        new("bulk", "loading, listing, moving and restoring a million keys, beside the last release", Bulk.BulkBenchmark.Run),
        new(
            "sites", "three sites with delay between them: latency, the loss of a site, jitter, refilling a node",
            Sites.SitesBenchmark.Run),
        new("tables", "one SSTable: build, point reads, scans", Engine.TablesCommand.Run),
        new(
            "core", "the protocols by themselves: cost of exchanges, gossip of up to 1,000 nodes, the codec",
            Core.CoreBenchmark.Run),
    ];

    internal static int Main(string[] arguments)
    {
        if (arguments is [Actors.RoundTripPeer.Command, ..])
            return Actors.RoundTripPeer.Run(arguments[1..]);
        if (arguments is [Faults.FaultsBenchmark.ChildCommand, _, ..])
            return Faults.FaultsBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Requests.RequestsBenchmark.ChildCommand, _, ..])
            return Requests.RequestsBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Sweep.SweepBenchmark.ChildCommand, _, ..])
            return Sweep.SweepBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Cost.CostBenchmark.ChildCommand, _, ..])
            return Cost.CostBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Capacity.CapacityBenchmark.ChildCommand, _, ..])
            return Capacity.CapacityBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Scale.ScaleBenchmark.ChildCommand, _, ..])
            return Scale.ScaleBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Overload.OverloadBenchmark.ChildCommand, _, ..])
            return Overload.OverloadBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Caches.CacheBenchmark.ChildCommand, _, ..])
            return Caches.CacheBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Bulk.BulkBenchmark.ChildCommand, _, ..])
            return Bulk.BulkBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Sites.SitesBenchmark.ChildCommand, _, ..])
            return Sites.SitesBenchmark.RunChild(arguments[1], arguments[2..]);
        if (arguments is [Journals.JournalWorker.Command, _, _])
            return Journals.JournalWorker.Run(arguments[1..]);
        var chosen = Benchmarks.FirstOrDefault(benchmark => benchmark.Name == arguments.FirstOrDefault());
        if (chosen is not null)
            return chosen.Run(arguments[1..]);
        var asked = arguments is [] or ["--help" or "-h" or "help"];
        (asked ? Console.Out : Console.Error).Write(Usage(arguments));
        return asked ? 0 : 2;
    }

    private static string Usage(string[] arguments) =>
        (arguments is [] or ["--help" or "-h" or "help"] ? "" : $"There is no benchmark '{arguments[0]}'. Nothing was run.\n")
        + "usage: ./kv bench NAME [OPTIONS]     (./kv bench NAME --help lists the options)\n"
        + string.Concat(Benchmarks.Select(benchmark => HelpColumns.Row(benchmark.Name, 10, benchmark.Summary)));

    private sealed record Benchmark(string Name, string Summary, Func<string[], int> Run);
}
