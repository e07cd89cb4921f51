using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>Cells of a large object were not read. Commands let it pass: the replica ends them, and nothing is changed.</summary>
public sealed class CellsException(BucketKey key, CellsProblem problem) : Exception($"The cells of {key} were not read: {problem}.")
{
    public BucketKey Key { get; } = key;

    public CellsProblem Problem { get; } = problem;
}

public enum CellsProblem
{
    /// <summary>A page is missing, or is not what its parent says.</summary>
    Damaged = 0,

    /// <summary>The disk has refused, and may not the next time.</summary>
    Refused = 1,

    /// <summary>The turn has read all that one may.</summary>
    TooMuch = 2,
}
