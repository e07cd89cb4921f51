using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Requests;

/// <summary>Finds the servers that KvStore is compared with.</summary>
internal static partial class PeerPrograms
{
    /// <summary>Returns the path of a program, or null if it is not on PATH.</summary>
    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    /// <summary>Returns the number in the output of --version.</summary>
    public static string VersionOf(string program)
    {
        // Garnet prints its version like a usage error.
        var ended = Programs.Run(program, ["--version"]).GetAwaiter().GetResult();
        var version = Version().Match($"{ended.Output}\n{ended.Errors}");
        return version.Success ? version.Value : "of unknown version";
    }

    [GeneratedRegex(@"\d+(\.\d+)+")]
    private static partial Regex Version();
}
