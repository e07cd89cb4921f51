using KvStore.Backups.Full;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Commits changes of the catalog by conditional writes. Thread-safe.
/// <para>Invariant: once another writer has committed, no commit of this one succeeds while that catalog exists.</para>
/// </summary>
internal sealed class CatalogWriter
{
    private readonly Lock _gate = new();
    private readonly BackupFolder _folder;
    private readonly string? _id;
    private volatile Catalog _committed;
    private string? _version;
    private long _losses;

    /// <param name="folder">The archive.</param>
    /// <param name="id">Unique to this writer; null if it holds a folder's lock.</param>
    public CatalogWriter(BackupFolder folder, string? id)
    {
        _folder = folder;
        _id = id;

        // A new catalog would hide the loss of the old one, and a restore would leave out the logged writes without notice.
        _committed = folder.RequireCatalog(out _version);
    }

    public Catalog Committed => _committed;

    /// <summary>How often the catalog had been deleted, and was written again.</summary>
    public long Losses => Interlocked.Read(ref _losses);

    /// <summary>If this throws, the change may be stored, but the next commit replaces it.</summary>
    /// <exception cref="WriterReplacedException">Another writer has committed.</exception>
    public Catalog Commit(Func<Catalog, Catalog> change)
    {
        lock (_gate)
        {
            var next = change(_committed) with { Writer = _id, Revision = _committed.Revision + 1 };
            if (TryPut(next)) return next;
            // The condition also fails after a write of our own whose reply was lost.
            var stored = _folder.ReadCatalog(out var version);
            if (version is not null && stored.Writer != _id)
                throw new WriterReplacedException(
                    $"Another process has taken over {_folder.Path}, or replaced its catalog, so this one has stopped. "
                    + "Finished backups are unchanged. Run only one backup for each destination.");
            _version = version;
            if (!TryPut(next with { Revision = Math.Max(next.Revision, stored.Revision + 1) }))
                throw new ArchiveUnavailableException(
                    $"{_folder.Path} has refused a conditional write. Finished backups are unchanged. Try again.");
            if (version is null) Interlocked.Increment(ref _losses);
            return _committed;
        }
    }

    private bool TryPut(Catalog next)
    {
        if (_folder.Objects.PutIf(Catalog.Name, ManifestFile.Write(next), _version) is not { } version) return false;
        _version = version;
        _committed = next;
        return true;
    }
}
