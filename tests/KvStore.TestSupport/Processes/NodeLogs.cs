namespace KvStore.TestSupport.Processes;

/// <summary>
/// Holds the logs and settings of nodes until a test's result is known, which is after the test has deleted its folders.
/// Thread-safe, but it does not distinguish tests that run at the same time.
/// </summary>
internal static class NodeLogs
{
    private static readonly string[] Names = ["log", "node.conf"];
    private static readonly Lock Gate = new();
    private static readonly HashSet<string> Folders = [];
    private static readonly Dictionary<string, byte[]> Files = [];

    /// <summary>Adds the folder of a node, or of a cluster with a subfolder for each node.</summary>
    public static void Track(string folder)
    {
        lock (Gate) Folders.Add(folder);
    }

    /// <summary>Copies the files of a folder that is about to be deleted into memory.</summary>
    public static void Release(string folder)
    {
        lock (Gate)
        {
            if (Folders.Remove(folder)) Read(folder);
        }
    }

    /// <summary>Drops the copies. Folders that are still in use, such as those of shared fixtures, remain tracked.</summary>
    public static void ForgetReleased()
    {
        lock (Gate) Files.Clear();
    }

    /// <summary>Writes the files of all tracked and released folders, and returns whether there were any.</summary>
    public static bool SaveTo(string directory)
    {
        lock (Gate)
        {
            foreach (var folder in Folders) Read(folder);
            foreach (var (path, contents) in Files)
            {
                var name = Path.GetRelativePath(Path.GetTempPath(), path).Replace('/', '.').TrimStart('.');
                File.WriteAllBytes(Path.Combine(Directory.CreateDirectory(directory).FullName, name), contents);
            }
            return Files.Count > 0;
        }
    }

    private static void Read(string folder)
    {
        if (!Directory.Exists(folder)) return;
        var paths = Directory.GetDirectories(folder).Append(folder).SelectMany(_ => Names, Path.Combine);
        foreach (var path in paths.Where(File.Exists)) Files[path] = File.ReadAllBytes(path);
    }
}
