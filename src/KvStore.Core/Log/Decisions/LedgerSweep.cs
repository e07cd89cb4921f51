namespace KvStore.Core.Decisions;

/// <summary>What a sweep has found in a log's decisions.</summary>
/// <param name="ClosedBefore">No transaction that began before this time can still be decided.</param>
/// <param name="StoredBefore">All decided transactions began before this time.</param>
/// <param name="At">The time of the sweep, on this node's monotonic clock.</param>
internal readonly record struct LedgerSweep(long ClosedBefore, long StoredBefore, TimeSpan At);
