namespace KvStore.Client;

/// <summary>An increment's answer. A failure of the cluster is a status, not an exception.</summary>
public sealed record IncrementResult
{
    /// <summary>Done, not done, or unknown.</summary>
    public required WriteStatus Status { get; init; }

    /// <summary>The sum, when it is done.</summary>
    public long Value { get; init; }

    /// <summary>How many times nodes were asked.</summary>
    public int Attempts { get; init; }

    /// <summary>In words, what went wrong, whether anything was changed, and what to do; empty when done.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether it is done.</summary>
    public bool IsDone => Status == WriteStatus.Done;
}
