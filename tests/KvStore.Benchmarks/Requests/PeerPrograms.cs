namespace KvStore.Benchmarks.Requests;

/// <summary>Finds the servers that KvStore is compared with.</summary>
internal static class PeerPrograms
{
    /// <summary>Returns the path of a program, or null if it is not on PATH.</summary>
    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    /// <summary>Returns the number in the output of --version.</summary>
    public static string VersionOf(string program) =>
        Programs.Execute(program, "--version").Output.Split(' ', '=', '\n')
            .FirstOrDefault(word => word is [>= '0' and <= '9', ..]) ?? "of unknown version";
}
