using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Requests;

/// <summary>How much the counters of some servers grew during an action. They come from /proc and from /metrics.</summary>
internal sealed partial class Usage
{
    public const string CpuSeconds = "cpu", ContextSwitches = "switches", LoadCpuSeconds = "load cpu";
    public const string AllocatedBytes = "dotnet_gc_heap_total_allocated_bytes_total";
    public const string JitSeconds = "dotnet_jit_compilation_time_seconds_total";
    public const string StageSeconds = "kv_stage_time_seconds_total", StageBytes = "kv_stage_allocated_bytes_total";
    public const string StageMessages = "kv_stage_messages_total", StageSystemCalls = "kv_stage_system_calls_total";
    public const string MemoryReads = "kv_storage_reads_memory_total", DiskReads = "kv_storage_reads_disk_total";
    public const string Syncs = "kv_storage_syncs_total", Collections = "dotnet_gc_collections_total";
    public const string Exchanges = "kv_exchanges_total", ReadRepairs = "kv_read_repairs_total";

    private readonly List<Counter> _growth;

    private Usage(List<Counter> growth) => _growth = growth;

    public IEnumerable<string> Stages => _growth.Select(counter => counter.Stage).Where(stage => stage.Length > 0).Distinct();

    /// <summary>The action must last longer than the 300 ms for which a node caches its metrics.</summary>
    public static Usage During(Action action, IReadOnlyList<int> processIds, IReadOnlyList<RealNode> nodes)
    {
        // In this order, the CPU time leaves out the scrapes.
        List<Counter> before = [.. nodes.SelectMany(Scrape), .. processIds.SelectMany(OfProcess), OfLoad()];
        action();
        List<Counter> after = [OfLoad(), .. processIds.SelectMany(OfProcess), .. nodes.SelectMany(Scrape)];
        var earlier = before.ToDictionary(counter => (counter.Name, counter.Source), counter => counter.Value);
        return new Usage(
            after.ConvertAll(now => now with { Value = now.Value - earlier.GetValueOrDefault((now.Name, now.Source)) }));
    }

    /// <summary>Returns the growth of a counter in all servers, for one stage or for all.</summary>
    public double Total(string name, string? stage = null) =>
        _growth.Where(counter => counter.Name == name && (stage is null || counter.Stage == stage)).Sum(counter => counter.Value);

    /// <summary>The CPU time of the server process that has used the most.</summary>
    public double BusiestCpuSeconds => _growth.Where(counter => counter.Name == CpuSeconds).Max(counter => counter.Value);

    private static IEnumerable<Counter> Scrape(RealNode node)
    {
        var all = node.Metrics(
            AllocatedBytes, StageSeconds, StageBytes, StageMessages, StageSystemCalls, MemoryReads, DiskReads, Syncs, Collections,
            JitSeconds, Exchanges, ReadRepairs);
        if (!all.Any(series => series.Name == AllocatedBytes))
            throw new IOException($"Node {node.Number} did not report {AllocatedBytes} in /metrics at port {node.Ports.Http}.");
        return all.Select(series => new Counter(
            series.Name, $"{node.Number}{series.Labels}", series.Value, StageLabel().Match(series.Labels).Groups[1].Value));
    }

    private static Counter OfLoad() => new(LoadCpuSeconds, "", Environment.CpuUsage.TotalTime.TotalSeconds + ChildSeconds());

    /// <summary>The CPU time of the child processes that have ended, because a load may come from another program.</summary>
    private static double ChildSeconds()
    {
        const int UserTicks = 13, KernelTicks = 14, TicksPerSecond = 100;
        var stat = File.ReadAllText("/proc/self/stat");
        // The fields are counted from the end of the program's name, which may contain spaces.
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (Ticks(UserTicks) + Ticks(KernelTicks)) / TicksPerSecond;

        double Ticks(int field) => double.Parse(fields[field], CultureInfo.InvariantCulture);
    }

    /// <summary>Linux counts context switches only by thread, so those of a thread that ends meanwhile are left out.</summary>
    private static List<Counter> OfProcess(int id)
    {
        var threads = Directory.GetDirectories($"/proc/{id}/task");
        using var process = Process.GetProcessById(id);
        return [new(CpuSeconds, $"{id}", process.TotalProcessorTime.TotalSeconds), .. threads.SelectMany(SwitchesOf)];
    }

    private static Counter[] SwitchesOf(string thread)
    {
        try
        {
            var counts = SwitchesLine().Matches(File.ReadAllText($"{thread}/status"));
            return [new(ContextSwitches, thread, counts.Sum(n => long.Parse(n.Groups[1].Value, CultureInfo.InvariantCulture)))];
        }
        catch (IOException)
        {
            // The thread has just ended.
            return [];
        }
    }

    [GeneratedRegex("[{,]stage=\"([^\"]*)\"")]
    private static partial Regex StageLabel();

    [GeneratedRegex(@"ctxt_switches:\s+(\d+)")]
    private static partial Regex SwitchesLine();

    /// <param name="Source">Distinguishes the counters that have the same name.</param>
    private sealed record Counter(string Name, string Source, double Value, string Stage = "");
}
