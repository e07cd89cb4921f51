using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tables;

/// <summary>
/// Checks that a table's file has the bytes that were written, without decompressing its data blocks. Unlike
/// <see cref="TableVerifier"/>, it does not find entries that were already wrong in memory.
/// </summary>
internal static class TableChecksums
{
    /// <exception cref="StorageException">The file is damaged, unreadable, or not table <paramref name="number"/>.</exception>
    public static void Verify(IFileSystem files, string path, FileNumber number)
    {
        // Opening checks the footer and the metadata, and the cursor checks the partitions of the index.
        using TableReader table = TableReader.Open(files, path, number, cache: null);
        using var window = new ReadAheadWindow(table.File);
        IndexCursor index = table.NewIndexCursor(fillCache: false);
        try
        {
            for (index.SeekToFirst(); index.Valid; index.Next())
                window.Check(index.Block);
        }
        finally
        {
            index.Dispose();
        }
    }
}
