namespace KvStore.Benchmarks.Cost;

/// <summary>The instructions that the nodes ran in some time, by stage and function. Immutable.</summary>
internal sealed class Profile
{
    private const string Compiler = "libclrjit.so", Runtime = "libcoreclr.so";

    private readonly Entry[] _entries;

    public Profile(IEnumerable<Entry> entries, double seconds)
    {
        var all = entries.GroupBy(entry => (entry.Stage, entry.Function))
            .Select(same => same.First() with { Instructions = same.Sum(entry => entry.Instructions) }).ToList();
        _entries = [.. all.Where(entry => entry.Function != Compiler && !IsMeter(entry.Function))];
        Compiling = all.Where(entry => entry.Function == Compiler).Sum(entry => entry.Instructions);
        Metering = all.Where(entry => IsMeter(entry.Function)).Sum(entry => entry.Instructions);
        Seconds = seconds;
    }

    public double Seconds { get; }

    /// <summary>The instructions of the JIT compiler, which the totals leave out.</summary>
    public double Compiling { get; }

    /// <summary>The instructions of the stage meter, which the totals leave out.</summary>
    public double Metering { get; }

    /// <summary>The total without the runtime, whose few garbage collections fall unevenly into the rounds.</summary>
    public double OutsideRuntime => _entries.Where(entry => entry.Function != Runtime).Sum(entry => entry.Instructions);

    /// <summary>Returns the instructions of one stage or of all.</summary>
    public double Total(string? stage = null) => Functions(stage).Sum(function => function.Instructions);

    /// <summary>Returns the functions of one stage or of all, without their callees, and the most expensive first.</summary>
    public IEnumerable<(string Name, double Instructions)> Functions(string? stage) => _entries
        .Where(entry => stage is null || entry.Stage == stage).GroupBy(entry => entry.Function)
        .Select(same => (Name: same.Key, Instructions: same.Sum(entry => entry.Instructions)))
        .OrderByDescending(function => function.Instructions);

    private static bool IsMeter(string function) => function.Split('.')[0] is "StageMeter" or "ThreadClock";

    internal sealed record Entry(string Stage, string Function, double Instructions);
}
