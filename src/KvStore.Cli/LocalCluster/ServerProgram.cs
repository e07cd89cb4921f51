namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Locates the node's executable: next to the CLI when published or installed, or in its own output directory in a checkout.
/// </summary>
internal static class ServerProgram
{
    private const string Name = "KvStore.Server";

    // Resolved on use, because an exception from a static initializer would not be shown as an error message.
    public static string Path => Find();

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
                + "In a checkout, ./kv builds it. Otherwise install KvStore again.");
    }
}
