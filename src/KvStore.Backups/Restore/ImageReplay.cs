using KvStore.Backups.Full;
using KvStore.Storage;
using KvStore.Storage.Images;
using KvStore.Storage.Retention;

namespace KvStore.Backups.Restore;

/// <summary>
/// Imports the images of a node's log into a store that is being restored. Owned by a <see cref="HistoryReplay"/>. Not
/// thread-safe.
/// <para>Invariant: a range is replaced only by a complete image, whose checksums the import has verified.</para>
/// </summary>
internal sealed class ImageReplay(LsmStore store) : IDisposable
{
    private RangeImport? _import;
    private long _offset;

    /// <summary>Adds the next part. The last one replaces the range.</summary>
    /// <exception cref="BackupException">A part is missing.</exception>
    /// <exception cref="StorageException">The image is damaged, or the store cannot be written.</exception>
    public void Add(ImagePart part)
    {
        // An image begins again if release 0.4.0 has rewritten the catalog, and dropped the follower's offset.
        if (part.Offset == 0)
        {
            Discard();
            _import = store.Images.BeginImport(part.Begin, part.End);
        }
        if (_import is null || part.Offset != _offset) throw LogEntries.Malformed();
        _import.Append(part.Bytes.Span);
        _offset = part.NextOffset;
        if (!part.IsLast) return;
        _import.Finish();
        _import.Commit();
        Discard();
    }

    /// <summary>Keeps later writes from being applied to the keys that an unfinished image should have replaced.</summary>
    public void RequireNoneUnfinished()
    {
        if (_import is not null) throw LogEntries.Malformed();
    }

    public void Dispose() => Discard();

    private void Discard()
    {
        _import?.Dispose();
        _import = null;
        _offset = 0;
    }
}
