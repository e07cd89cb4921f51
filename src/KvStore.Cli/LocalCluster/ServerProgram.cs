using System.Runtime.InteropServices;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Locates the node's executable: next to the CLI when published or installed, or in its own output directory in a checkout.
/// </summary>
internal static class ServerProgram
{
    private const string Name = "KvStore.Server";

    // Resolved on use, because an exception from a static initializer would not be shown as an error message.
    public static string Path => Find();

    /// <summary>
    /// The dotnet host that runs this command. It may not be on the PATH, because an installed tool locates it itself.
    /// </summary>
    public static string Host { get; } = FindHost();

    private static string FindHost()
    {
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        // DOTNET/shared/Microsoft.NETCore.App/VERSION/
        var beside = System.IO.Path.GetFullPath(
            System.IO.Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(beside) ? beside : name;
    }

    private static string Find()
    {
        var here = System.IO.Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        var configuration = System.IO.Path.GetFileName(here);
        string[] candidates =
        [
            System.IO.Path.Combine(here, $"{Name}.dll"),
            System.IO.Path.GetFullPath(System.IO.Path.Combine(here, "..", "..", Name, configuration, $"{Name}.dll")),
        ];
        return candidates.FirstOrDefault(File.Exists)
            ?? throw new CliException(ExitCode.Failed,
                $"{Name}.dll is neither at {string.Join(" nor at ", candidates)}; nothing was started. "
                + "In a checkout, ./kv builds it. Otherwise install KvStore.Tool again.");
    }
}
