namespace KvStore.Core.Termination;

/// <summary>What a node whose pod is terminating does next.</summary>
/// <param name="Why">A clause for the log.</param>
internal abstract record TerminationStep(string Why)
{
    /// <summary>Stop, and remain a member.</summary>
    /// <param name="Why">A clause for the log.</param>
    /// <param name="IsForced">Whether the node would have waited longer if it could.</param>
    public sealed record Stop(string Why, bool IsForced = false) : TerminationStep(Why);

    /// <summary>Keep serving, and decide again.</summary>
    public sealed record Wait(string Why) : TerminationStep(Why);

    /// <summary>Hand the data over and leave the ring. The node stops by itself afterwards.</summary>
    public sealed record Leave(string Why) : TerminationStep(Why);
}
