namespace KvStore.Storage.Vfs;

/// <summary>Splits paths at '/' and at the system's own separator. Unlike <see cref="Path"/>, it never respells them.</summary>
internal static class StorePaths
{
    internal static string Trimmed(string directory) => directory.TrimEnd('/', Path.DirectorySeparatorChar);

    /// <summary>Returns what precedes the last separator, which may be nothing.</summary>
    internal static string DirectoryOf(string path) =>
        path[..Math.Max(0, path.AsSpan().LastIndexOfAny('/', Path.DirectorySeparatorChar))];

    /// <summary>Whether an operating system creates this name by itself, in a directory that its user considers empty.</summary>
    internal static bool IsOfTheSystem(string name) => name is "lost+found" or ".DS_Store" or ".fseventsd" or ".Spotlight-V100"
        or ".Trashes" or "desktop.ini" or "System Volume Information" or "$RECYCLE.BIN";

    /// <summary>Makes the name of a new directory durable.</summary>
    internal static void SyncParent(IFileSystem files, string directory) => files.SyncDirectory(
        DirectoryOf(directory) is { Length: > 0 } parent ? parent
        : !Path.IsPathRooted(directory) && files.DirectoryExists(".") ? "."
        : "/");
}
