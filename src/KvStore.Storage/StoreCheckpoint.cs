using KvStore.Storage.Format;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Manifests;
using KvStore.Storage.Vfs;

namespace KvStore.Storage;

/// <summary>
/// Copies a store's tables to another directory with hard links. CURRENT is written last, so a partial copy cannot be opened.
/// </summary>
internal static class StoreCheckpoint
{
    internal static SequenceNumber Write(StoreContext context, TableCatalog catalog, TableInstaller installer, string directory)
    {
        IFileSystem files = context.Files;
        directory = StorePaths.Trimmed(directory);
        if (files.Exists(directory) || files.DirectoryExists(directory))
            throw new ArgumentException(
                $"{directory} exists already. Nothing was changed; give a new directory.", nameof(directory));
        TableSet tables;
        (tables, ManifestEdit whole) =
            installer.BetweenTables(() => catalog.Quiet(() => (catalog.PinCurrent(), catalog.Whole())));
        SequenceNumber flushed = whole.LastSequence!.Value;
        // An ingested table may be newer than the last flush.
        whole.LastSequence = tables.All.Select(table => table.LargestSequence).Append(flushed).Max();
        try
        {
            files.CreateDirectory(directory);
            foreach (TableInfo table in tables.All)
            {
                string name = FileNames.Table(table.Number);
                files.Link(context.PathOf(name), $"{directory}/{name}");
            }

            ManifestWriter.Begin(files, directory, whole.NextFile!.Value, whole).Dispose();
            StorePaths.SyncParent(files, directory);
            return flushed;
        }
        finally
        {
            catalog.Unpin(tables);
        }
    }
}
