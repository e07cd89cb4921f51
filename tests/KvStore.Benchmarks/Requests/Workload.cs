namespace KvStore.Benchmarks.Requests;

/// <summary>A closed-loop load: each connection sends a pipeline of operations, and the next one after the last reply.</summary>
/// <param name="Depth">The operations in each pipeline.</param>
/// <param name="ReadPercent">The share of <see cref="Read"/>. The other operations are <see cref="Write"/>.</param>
internal sealed record Workload(int Connections, int Depth, int ReadPercent)
{
    public static Workload Concurrent { get; } = new(64, 1, 50);

    public static Workload Pipelined { get; } = new(16, 32, 50);

    public static Workload Sequential { get; } = new(1, 1, 50);

    public CommandTemplate Read { get; init; } = CommandTemplate.Get;

    public CommandTemplate Write { get; init; } = CommandTemplate.Set;

    /// <summary>The bucket; null for the default one.</summary>
    public string? Bucket { get; init; }

    /// <summary>The user and the password, separated by a space; null for the account <c>default</c>.</summary>
    public string? Login { get; init; }

    /// <summary>Replaces the plan's number of keys.</summary>
    public int? Keys { get; init; }

    /// <summary>Whether a few keys get most operations. Otherwise all keys are equally likely.</summary>
    public bool IsZipfian { get; init; }

    public string Title =>
        $"{Connections} connection{(Connections == 1 ? "" : "s")}{(Depth == 1 ? "" : $" with {Depth} pipelined")}, "
        + $"{ReadPercent} % reads";

    /// <summary>This load with half reads, and with 95 % reads.</summary>
    public Workload[] BothMixes() => [this with { ReadPercent = 50 }, this with { ReadPercent = 95 }];

    public Workload Only(CommandTemplate write) => this with { ReadPercent = 0, Write = write };
}
