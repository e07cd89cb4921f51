namespace KvStore.TestSupport.Processes;

/// <summary>Tells the user which program a test lacks, and how to install it.</summary>
internal static class InstalledPrograms
{
    private static readonly Dictionary<string, string> DebianPackages = new()
    {
        ["redis-cli"] = "redis-tools",
        ["node"] = "nodejs",
        ["java"] = "default-jdk-headless",
        ["cc"] = "build-essential",
        ["sidekiq"] = "ruby-sidekiq",
        ["curl"] = "curl",
        ["openssl"] = "openssl",
    };

    /// <summary>Returns the program, which is a path or a name on the PATH.</summary>
    /// <exception cref="FileNotFoundException">It is not installed.</exception>
    public static string Require(string program)
    {
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        // Path.Combine ignores the directory if the program has an absolute path.
        var isInstalled = directories.Append("").Any(directory => File.Exists(Path.Combine(directory, program)));
        if (isInstalled) return program;

        var orPackage = DebianPackages.TryGetValue(program, out var package) ? $", or install the Debian package {package}" : "";
        throw new FileNotFoundException(
            $"This test needs {program}, which is not installed. Run eng/install-test-tools{orPackage}.");
    }
}
