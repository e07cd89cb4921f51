using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Cost;

/// <summary>What one load cost the nodes. It prints itself as Markdown, with all figures for one operation.</summary>
internal sealed record CostReport(Workload Load, int Operations, Usage Usage)
{
    /// <summary>All rounds together; null without Valgrind.</summary>
    public Profile? Instructions { get; init; }

    /// <summary>All rounds at each node; empty without Valgrind.</summary>
    public IReadOnlyList<Profile> Nodes { get; init; } = [];

    public IReadOnlyList<Profile> Rounds { get; init; } = [];

    /// <summary>A pause after the last round; null without Valgrind.</summary>
    public Profile? Idle { get; init; }

    private IEnumerable<string> Stages => Usage.Stages.Order(StringComparer.Ordinal);

    /// <param name="functions">The number of functions to list for each stage.</param>
    public void Print(int functions)
    {
        Report.Heading($"{Load.Title}, {Load.Write.Name} in the {Load.Bucket ?? "default"} bucket, {Operations:N0} operations");
        Report.Row("stage", Instructions is null ? "CPU µs" : "instructions", "allocated bytes", "messages", "system calls");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        foreach (var stage in Stages) Row(stage, Cost(Usage.StageSeconds, stage), Cost(Usage.StageBytes, stage));
        var seconds = Cost(Usage.CpuSeconds);
        var bytes = Cost(Usage.AllocatedBytes);
        Row(InstructionCounts.Background, seconds - Cost(Usage.StageSeconds), bytes - Cost(Usage.StageBytes));
        Row(null, seconds, bytes);
        PrintBusiestNode();
        Console.WriteLine(
            $"\nStorage: {Cost(Usage.MemoryReads):F3} reads from memory, {Cost(Usage.DiskReads):F3} from disk, "
            + $"{Cost(Usage.Syncs):F3} syncs. In the whole run: {Usage.Total(Usage.Collections):N0} garbage collections, "
            + $"{Usage.Total(Usage.Exchanges):N0} anti-entropy exchanges, {Usage.Total(Usage.ReadRepairs):N0} read repairs.");
        if (Instructions is not { } all || Idle is not { } idle) return;
        Console.WriteLine($"Instructions by round: {ByRound(round => round.Total())}.");
        Console.WriteLine($"Outside the runtime and its garbage collector: {ByRound(round => round.OutsideRuntime)}.");
        Console.WriteLine(
            $"Idle nodes run {idle.Total() / idle.Seconds * all.Seconds / Operations:N0} of them in the same time. Not included: "
            + $"{all.Metering / Operations:N0} of the stage meter, {all.Compiling / Operations:N0} of the JIT compiler.");
        PrintFunctions(all, null, functions);
        foreach (var stage in Stages.Append(InstructionCounts.Background)) PrintFunctions(all, stage, functions);
    }

    /// <summary>Where each node has its own machine, the busiest one sets the rate, whatever the sum is.</summary>
    private void PrintBusiestNode()
    {
        var cost = Instructions is null
            ? $"{1e6 * Usage.BusiestCpuSeconds / Operations:N1}"
            : $"{Nodes.Max(node => node.Total()) / Operations:N0}";
        Report.Row("busiest node", cost, "", "", "");
    }

    private string ByRound(Func<Profile, double> instructions) =>
        string.Join("; ", Rounds.Select(round => $"{instructions(round) * Rounds.Count / Operations:N0}"));

    private double Cost(string counter, string? stage = null) => Usage.Total(counter, stage) / Operations;

    private void Row(string? stage, double seconds, double bytes) => Report.Row(
        stage ?? "**total**", Instructions is null ? $"{1e6 * seconds:N1}" : $"{Instructions.Total(stage) / Operations:N0}",
        $"{bytes:N0}", $"{Cost(Usage.StageMessages, stage):N2}", $"{Cost(Usage.StageSystemCalls, stage):N2}");

    private void PrintFunctions(Profile profile, string? stage, int count)
    {
        var functions = profile.Functions(stage).Where(function => function.Instructions >= Operations).Take(count).ToList();
        if (functions.Count > 0) Report.Heading($"Instructions of functions in {stage ?? "all stages"}, without their callees");
        foreach (var (name, instructions) in functions) Console.WriteLine($"{instructions / Operations,12:N0}  {name}");
    }
}
