namespace KvStore.Packages;

/// <summary>A folder with the output of ./kv pack, and a fresh user that has it as a package source.</summary>
[CollectionDefinition(Collection)]
public sealed class PackedPackages : IAsyncLifetime, ICollectionFixture<PackedPackages>
{
    public const string Collection = "Packages";

    /// <summary>The version of the packages, which is that of every assembly in this build.</summary>
    internal static string Version { get; } = typeof(PackedPackages).Assembly.GetName().Version!.ToString(fieldCount: 3);

    internal FreshUser FreshUser { get; } = new();

    /// <summary>The package files.</summary>
    internal IReadOnlyList<string> Files { get; private set; } = [];

    /// <summary>The standard error of ./kv pack.</summary>
    internal string Progress { get; private set; } = "";

    public async Task InitializeAsync()
    {
        var folder = FreshUser.NewFolder("packages");
        // Use this machine's package cache, so that the tests' build is reused.
        (var written, Progress) = await Shell.Run(FreshUser.Repository, $"./kv pack '{folder}'");
        Files = [.. written.Split('\n').Select(line => line.Split('\t')[0])];
        foreach (var line in Readme.Commands("dotnet nuget add source"))
            await FreshUser.Does(folder, line.Replace("FOLDER", $"'{folder}'", StringComparison.Ordinal));
    }

    public Task DisposeAsync()
    {
        FreshUser.Dispose();
        return Task.CompletedTask;
    }
}
