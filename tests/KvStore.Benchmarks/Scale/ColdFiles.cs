using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using KvStore.Benchmarks.Capacity;

namespace KvStore.Benchmarks.Scale;

/// <summary>Takes files out of the page cache before a measurement, and measures the copy that it is compared with.</summary>
internal static partial class ColdFiles
{
    /// <param name="path">A file or a folder.</param>
    public static void Evict(string path)
    {
        Programs.Execute("sync", "-f", path);
        PageCache.Evict(FilesOf(path));
    }

    public static long BytesOf(string path) => FilesOf(path).Sum(file => file.Length);

    /// <summary>Returns how much of some files is in the page cache.</summary>
    public static long CachedBytesOf(IEnumerable<FileInfo> files) => files.Sum(file =>
    {
        if (file.Length == 0) return 0;
        using var stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var mapped = MemoryMappedFile.CreateFromFile(
            stream, mapName: null, capacity: 0, MemoryMappedFileAccess.Read, HandleInheritability.None, leaveOpen: true);
        using var view = mapped.CreateViewAccessor(0, 0, MemoryMappedFileAccess.Read);
        var pages = new byte[(file.Length + Environment.SystemPageSize - 1) / Environment.SystemPageSize];
        if (Residency(view.SafeMemoryMappedViewHandle.DangerousGetHandle(), (nuint)file.Length, pages) != 0)
            throw new IOException($"mincore has failed for {file.FullName}.");
        return (long)pages.Count(page => (page & 1) != 0) * Environment.SystemPageSize;
    });

    /// <summary>Returns the seconds that cp and sync take for a file or a folder. The copy is removed.</summary>
    public static double TimeCopy(string path)
    {
        var copy = $"{path}.copy";
        Evict(path);

        // Some file systems would share the blocks instead of copying them.
        var seconds = Programs.Execute("cp", "-r", "--reflink=never", path, copy).Seconds;
        seconds += Programs.Execute("sync", "-f", copy).Seconds;
        Remove(copy);
        return seconds;
    }

    public static void Remove(string path)
    {
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        else File.Delete(path);
    }

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int Residency(nint address, nuint length, [Out] byte[] pages);

    private static FileInfo[] FilesOf(string path) =>
        Directory.Exists(path) ? new DirectoryInfo(path).GetFiles("*", SearchOption.AllDirectories) : [new FileInfo(path)];
}
