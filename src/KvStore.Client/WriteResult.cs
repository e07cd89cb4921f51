using KvStore.Core.Calls;

namespace KvStore.Client;

/// <summary>The result of a write. A cluster failure is reported as a status, not as an exception.</summary>
public sealed record WriteResult
{
    /// <summary>Done, not done, or unknown.</summary>
    public required WriteStatus Status { get; init; }

    /// <summary>
    /// The causal context for a later write based on this one. If the key has a sibling that the writer has not read, it is the
    /// context that was passed, so the later write replaces neither value. Read the key to resolve them.
    /// </summary>
    public CausalToken Context { get => field.AsGiven; init; }

    /// <summary>The counts of the replicas that acknowledged the write.</summary>
    public OperationTally Tally { get; init; }

    /// <summary>The number of attempts made.</summary>
    public int Attempts { get; init; }

    /// <summary>A description of what went wrong, whether anything changed, and what to do; empty on success.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether the operation succeeded.</summary>
    public bool IsDone => Status == WriteStatus.Done;
}
