using KvStore.Benchmarks.Capacity;

namespace KvStore.Benchmarks.Scale;

/// <summary>Takes files out of the page cache before a measurement, and measures the copy that it is compared with.</summary>
internal static class ColdFiles
{
    /// <param name="path">A file or a folder.</param>
    public static void Evict(string path)
    {
        Programs.Execute("sync", "-f", path);
        PageCache.Evict(FilesOf(path));
    }

    public static long BytesOf(string path) => FilesOf(path).Sum(file => file.Length);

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

    private static FileInfo[] FilesOf(string path) =>
        Directory.Exists(path) ? new DirectoryInfo(path).GetFiles("*", SearchOption.AllDirectories) : [new FileInfo(path)];
}
