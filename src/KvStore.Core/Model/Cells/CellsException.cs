using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>
/// Reports that cells of a large object could not be read. Commands do not catch it: the replica aborts them, and nothing is
/// changed.
/// </summary>
internal sealed class CellsException(BucketKey key, CellsProblem problem)
    : Exception($"The cells of {key} were not read: {problem}.")
{
    public BucketKey Key { get; } = key;

    public CellsProblem Problem { get; } = problem;
}

internal enum CellsProblem
{
    /// <summary>A page is missing, or does not match its parent's link.</summary>
    Damaged = 0,

    /// <summary>The disk read failed; a retry may succeed.</summary>
    Refused = 1,

    /// <summary>The batch has used up its read budget.</summary>
    OverBudget = 2,
}
