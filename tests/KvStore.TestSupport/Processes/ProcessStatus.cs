namespace KvStore.TestSupport.Processes;

/// <summary>Reads the state of a process, which need not be a child of this one. See proc(5).</summary>
internal static class ProcessStatus
{
    /// <summary>
    /// A process keeps its ports and file locks until its last thread ends, which a write to a busy disk delays. It may then stay
    /// as a zombie.
    /// </summary>
    public static bool HasEnded(int pid) => Read(pid, "status") is not { } status
        || (status.Contains("State:\tZ", StringComparison.Ordinal) && status.Contains("Threads:\t1\n", StringComparison.Ordinal));

    public static bool IsSuspended(int pid) => Read(pid, "status")?.Contains("State:\tT", StringComparison.Ordinal) ?? false;

    public static bool HasArgumentIn(int pid, string folder) =>
        Read(pid, "cmdline")?.Contains($"\0{folder}/", StringComparison.Ordinal) ?? false;

    private static string? Read(int pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (IOException)
        {
            return null;
        }
    }
}
