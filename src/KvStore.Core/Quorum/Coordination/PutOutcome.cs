using KvStore.Core.Calls;
using KvStore.Core.Causality;

namespace KvStore.Core.Coordination;

/// <summary>The reason that a write was not done, or that its outcome is unknown.</summary>
internal enum PutReason : byte
{
    /// <summary>It was done.</summary>
    None = 0,

    /// <summary>The coordinating replica refused it; see <see cref="PutOutcome.Refusal"/>.</summary>
    Refused = 1,

    /// <summary>Too few replicas can be reached to meet the quorum.</summary>
    QuorumImpossible = 2,

    /// <summary>The deadline passed first.</summary>
    Timeout = 3,
}

/// <summary>The reply to a write, produced exactly once.</summary>
/// <param name="Result">Done, not done or unknown.</param>
/// <param name="Reason">The reason that it was not done or is unknown.</param>
/// <param name="Refusal">The coordinating replica's refusal or, if the quorum became impossible, the last refusal.</param>
/// <param name="Tally">The counts of the acknowledgments so far.</param>
/// <param name="Dot">The write's dot; null if none was minted.</param>
/// <param name="State">The coordinating replica's new state, for the context and sibling count; null if not done.</param>
internal readonly record struct PutOutcome(
    RequestResult Result, PutReason Reason, Refusal Refusal, OperationTally Tally, Dot? Dot, SiblingSet? State);
