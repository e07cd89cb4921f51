namespace KvStore.Storage.Vfs;

/// <summary>
/// Decides which bytes of a growing file go to the disk before its sync, as RocksDB's bytes_per_sync does. Otherwise the sync of
/// a table queues all of its bytes at once, and the commit log's syncs wait behind them. Not thread-safe.
/// </summary>
internal struct Writeback
{
    internal const int StepBytes = 1 << 20;

    private long _started;

    /// <summary>
    /// Returns the range that is due when the file has grown to a length; it may be empty. It ends at a whole step, because a
    /// write to a page that is on its way to the disk may have to wait.
    /// </summary>
    public (long Offset, long Length) Advance(long fileLength)
    {
        long offset = _started;
        _started = Math.Max(offset, fileLength - (fileLength % StepBytes));
        return (offset, _started - offset);
    }
}
