using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Images;

/// <summary>
/// Copies key ranges between stores as files (docs/internals/storage-engine.md). Owned by the store. Thread-safe, and no call
/// uses the disk.
/// <para>Invariant: no export or import outlives the store, after which another may use the directory and its file
/// numbers.</para>
/// <para>It is not asserted. <c>ReplaceSpec</c> checks it.</para>
/// </summary>
internal sealed class StoreImages(
    StoreContext context, TableCatalog catalog, StoreViews views, CommitQueue commits, BackgroundWork background, DiskSpace space,
    ImageInstaller installer)
{
    private readonly List<IDisposable> _open = [];

    /// <inheritdoc cref="ImageInstaller.Replaced"/>
    internal ReplacedRanges Replaced => installer.Replaced;

    /// <summary>Begins the image of a range as reads see it now. The caller must dispose the result.</summary>
    /// <param name="begin">The first key.</param>
    /// <param name="end">The key before which the range ends.</param>
    internal RangeExport Export(byte[] begin, byte[] end)
    {
        UserKeyRange range = RangeOf(begin, end);
        lock (_open)
        {
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));

            // As in a read, the view comes first, so that its tables have nothing above the sequence number.
            ReadView view = views.Take();
            var builder = new ImageBuilder(context, catalog, background, range, commits.Visible);
            var export = new RangeExport(context, catalog, view, builder, Forget);
            _open.Add(export);
            return export;
        }
    }

    /// <summary>Begins to receive the image of the same range in another store. The caller must dispose the result.</summary>
    /// <param name="begin">The first key.</param>
    /// <param name="end">The key before which the range ends.</param>
    internal RangeImport BeginImport(byte[] begin, byte[] end)
    {
        var tables = new ImportedTables(context, RangeOf(begin, end));
        lock (_open)
        {
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
            var receiver = new ImageReceiver(context, catalog, background, space, tables);
            var import = new RangeImport(receiver, tables, installer, Forget);
            _open.Add(import);
            return import;
        }
    }

    /// <summary>Disposes all exports and imports. REQUIRES: the store is closing, which ends their waits.</summary>
    internal void Close()
    {
        context.Health.Check(context.Closing, "Images are closed only with their store.");
        IDisposable[] open;
        lock (_open)
            open = [.. _open];
        foreach (IDisposable one in open)
            one.Dispose();
    }

    private UserKeyRange RangeOf(byte[] begin, byte[] end)
    {
        Limits.CheckRange(context.Options, begin, end);
        return new UserKeyRange([.. begin], [.. end]);
    }

    private void Forget(IDisposable disposed)
    {
        lock (_open)
            _open.Remove(disposed);
    }
}
