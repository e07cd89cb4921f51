namespace KvStore.Transport.Processes;

/// <summary>Reads and replaces files that other processes have open, which needs care on Windows.</summary>
internal static class SharedFile
{
    private const int LongestPauseMilliseconds = 1024;

    public static IEnumerable<string> ReadLines(string path)
    {
        using var text = Open(path);
        while (text.ReadLine() is { } line) yield return line;
    }

    public static string ReadAllText(string path)
    {
        using var text = Open(path);
        return text.ReadToEnd();
    }

    /// <summary>Replaces a file atomically. Windows cannot while it is open, so this waits there for up to two seconds.</summary>
    public static void Replace(string next, string path)
    {
        for (var pause = 1; ; pause *= 2)
        {
            try
            {
                File.Move(next, path, overwrite: true);
                return;
            }
            catch (Exception inUse) when (inUse is IOException or UnauthorizedAccessException
                && OperatingSystem.IsWindows() && pause <= LongestPauseMilliseconds)
            {
                Thread.Sleep(pause);
            }
        }
    }

    private static StreamReader Open(string path) =>
        new(path, new FileStreamOptions { Share = FileShare.ReadWrite | FileShare.Delete });
}
