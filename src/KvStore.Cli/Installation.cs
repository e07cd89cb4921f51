using System.Reflection;

namespace KvStore.Cli;

/// <summary>Describes this installation of kv: how it is invoked, its release, and the location of its manual.</summary>
internal static class Installation
{
    /// <summary>The number of commit hash digits shown.</summary>
    private const int CommitDigits = 9;

    /// <summary>The repository whose ./kv script started this process, or null for an installed command.</summary>
    public static string? Checkout { get; } = Environment.GetEnvironmentVariable("KV_ROOT");

    /// <summary>
    /// The command that invokes kv here, for use in messages: the typed path of the script, "dotnet kv" or "kv".
    /// </summary>
    public static string Kv { get; } = Environment.GetEnvironmentVariable("KV_COMMAND")
        ?? (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? "dotnet kv" : "kv");

    /// <summary>The release, and the commit that it was built from: 0.2.0+4116f7012.</summary>
    public static string Version { get; } = VersionOf(
        typeof(Installation).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "");

    /// <summary>The directory that contains docs/ and hocon/, or null if the manual is not installed.</summary>
    public static string? Manual { get; } =
        new[] { Path.Combine(AppContext.BaseDirectory, "manual"), Checkout }.FirstOrDefault(
            folder => Directory.Exists(Path.Combine(folder ?? "", "docs")));

    private static string VersionOf(string informational)
    {
        var plus = informational.IndexOf('+', StringComparison.Ordinal);
        return plus < 0 ? informational : informational[..Math.Min(informational.Length, plus + 1 + CommitDigits)];
    }
}
