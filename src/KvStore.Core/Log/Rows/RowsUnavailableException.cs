namespace KvStore.Core.Rows;

/// <summary>Aborts an operation whose rows could not be read. It has changed nothing.</summary>
internal sealed class RowsUnavailableException(RowsProblem problem, Exception? cause = null)
    : Exception($"The rows were not read: {problem}.", cause)
{
    public RowsProblem Problem { get; } = problem;
}

internal enum RowsProblem
{
    /// <summary>The read needs the disk, and this reader must not block.</summary>
    NotCached = 0,

    /// <summary>The disk read failed; a retry may succeed.</summary>
    ReadFailed = 1,

    /// <summary>A block failed its checksum, or a row is malformed.</summary>
    Damaged = 2,
}
