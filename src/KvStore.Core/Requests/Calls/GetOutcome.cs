using KvStore.Core.Causality;
using KvStore.Core.Coordination;

namespace KvStore.Core.Calls;

/// <summary>The result of a read.</summary>
internal enum GetResult : byte
{
    /// <summary>Enough replicas answered; the state may be empty or deleted.</summary>
    Done = 0,

    /// <summary>Too few can answer. Nothing is known of the key.</summary>
    QuorumImpossible = 1,

    /// <summary>Too few answered in time.</summary>
    Timeout = 2,
}

/// <summary>The reply to a read, produced exactly once.</summary>
/// <param name="Result">Whether the quorum was met.</param>
/// <param name="State">The merged replies; <see cref="SiblingSet.Empty"/> if the key is absent or the read failed.</param>
/// <param name="Tally">The counts of the replies so far.</param>
internal readonly record struct GetOutcome(GetResult Result, SiblingSet State, OperationTally Tally);
