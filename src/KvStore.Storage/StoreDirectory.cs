using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage;

/// <summary>Ensures that a store's directory exists and that syncs work there.</summary>
internal static class StoreDirectory
{
    private static int _tested;

    /// <returns>The path without a trailing slash.</returns>
    internal static string Prepare(string directory, EngineOptions options)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        IFileSystem files = options.FileSystem;
        if (files is RealFileSystem)
            directory = Path.GetFullPath(directory);
        directory = StorePaths.Trimmed(directory);
        if (files.Exists(directory))
            throw new NotADirectoryException(directory);
        if (!files.DirectoryExists(directory))
        {
            if (!options.CreateIfMissing)
                throw new StoreMissingException(directory);
            files.CreateDirectory(directory);
            StorePaths.SyncParent(files, directory);
        }

        // Locking would leave a file in a directory that was named by mistake.
        if (!options.CreateIfMissing && !files.List(directory).Any(name => FileNames.TryParse(name, out _, out _)))
            throw new StoreMissingException(directory);
        if (files is RealFileSystem && Interlocked.Exchange(ref _tested, 1) == 0)
            DurabilitySelfTest.Run(directory);
        return directory;
    }
}
