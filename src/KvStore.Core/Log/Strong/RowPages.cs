using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// Reads the pages of a strong bucket's large objects from rows. The leader builds the pages and logs them, so they are the same
/// on every member and name no holder. Not thread-safe.
/// </summary>
internal sealed class RowPages(IRowReader rows, BucketRows bucket) : IPageStore
{
    private RowsUnavailableException? _failure;

    public NodeId Holder => NodeId.None;

    public bool HasRanges { get; init; }

    public bool HasRenames { get; init; }

    public byte[]? Read(BucketKey key, long page)
    {
        try
        {
            return rows.TryGet(bucket.Page(key.Key, page), out var bytes) ? bytes.ToArray() : null;
        }
        catch (RowsUnavailableException failure)
        {
            // Commands and scripts let only this exception pass.
            _failure = failure;
            throw new CellsException(key, CellsProblem.Refused);
        }
    }

    /// <summary>Throws the failure of an earlier read, which the code that reads cells has replaced or has ignored.</summary>
    public void ThrowIfFailed()
    {
        if (_failure is not null) throw _failure;
    }
}
