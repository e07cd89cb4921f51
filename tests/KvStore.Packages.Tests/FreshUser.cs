namespace KvStore.Packages;

/// <summary>
/// A user who has never installed KvStore. It has its own home and package caches, so that no stale package of the same version
/// is used, and this machine's package sources.
/// </summary>
internal sealed class FreshUser : IDisposable
{
    private readonly string _everything = Directory.CreateTempSubdirectory("kv newcomer ").FullName;

    /// <summary>The root of the repository.</summary>
    public static string Repository { get; } = FindRepository(new DirectoryInfo(AppContext.BaseDirectory));

    private string Home => Path.Combine(_everything, "home");

    public FreshUser() => CopySources();

    public void Dispose() => Directory.Delete(_everything, recursive: true);

    /// <summary>An empty folder outside of any checkout.</summary>
    public string NewFolder(string name) => Directory.CreateDirectory(Path.Combine(_everything, name)).FullName;

    /// <summary>Runs a shell command in the folder and returns its output. The command must succeed.</summary>
    public async Task<string> Does(string folder, string line) => (await Shell.Run(folder, line, SetUp)).Output;

    public void SetUp(IDictionary<string, string?> environment)
    {
        environment["DOTNET_CLI_HOME"] = Home;
        environment["XDG_DATA_HOME"] = Path.Combine(_everything, "share");
        environment["NUGET_PACKAGES"] = Path.Combine(_everything, "cache");
        // An MSBuild worker keeps its first home. If reused, it would restore the packages of other builds into this one.
        environment["MSBUILDDISABLENODEREUSE"] = "1";
        environment["DOTNET_NOLOGO"] = environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        environment["DOTNET_GENERATE_ASPNET_CERTIFICATE"] = "false";
        environment["PATH"] = $"{Path.Combine(Home, ".dotnet", "tools")}:{environment["PATH"]}";
    }

    /// <summary>The configured package sources are in NuGet's usual home directory.</summary>
    private void CopySources()
    {
        var home = Environment.GetEnvironmentVariable("DOTNET_CLI_HOME")
            ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var from = Path.Combine(home, ".nuget", "NuGet");
        var to = Path.Combine(Home, ".nuget", "NuGet");
        Directory.CreateDirectory(to);
        if (!Directory.Exists(from)) return;
        foreach (var file in Directory.GetFiles(
            from, "*.config", new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive }))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    }

    private static string FindRepository(DirectoryInfo folder) =>
        File.Exists(Path.Combine(folder.FullName, "KvStore.sln")) ? folder.FullName : FindRepository(folder.Parent!);
}
