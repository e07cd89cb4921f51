namespace KvStore.EndToEnd;

/// <summary>What a node of a test runs.</summary>
/// <param name="Name">For people.</param>
/// <param name="Server">The node's executable.</param>
/// <param name="Cli">The command of the same build, which has the .NET client beside it.</param>
internal sealed record NodeBuild(string Name, string Server, string Cli)
{
    public static readonly NodeBuild Today = new("today's", Programs.Server, Programs.Cli);

    public static readonly NodeBuild Held = Today with { Name = "today's, held", Settings = "kv-store.node.max-level = 1" };

    public string Settings { get; private init; } = "";

    /// <summary>A node refuses the settings of a port that it does not have.</summary>
    public bool HasClusterPort { get; private init; } = true;

    /// <summary>The first build whose nodes can be updated one after the other. Its highest level is 1.</summary>
    public static async Task<NodeBuild> Earlier() => await Of("3482e5a") with { HasClusterPort = false };

    /// <summary>The last build whose highest level is 2.</summary>
    public static Task<NodeBuild> BeforeTypes() => Of("ce7da12");

    /// <summary>Built from the repository's history, once, and kept under artifacts.</summary>
    private static async Task<NodeBuild> Of(string commit)
    {
        var folder = Path.Combine(Programs.Root, "artifacts", "earlier", commit);
        var (archive, stamp) = (Path.Combine(folder, "sources.tar"), Path.Combine(folder, "built"));
        if (!File.Exists(stamp))
        {
            Directory.CreateDirectory(folder);
            await Run("git", "-C", Programs.Root, "archive", "--output", archive, commit);
            await Run("tar", "-xf", archive, "-C", folder);
            File.Delete(archive);
            await Run(
                "dotnet", "build", Path.Combine(folder, "eng", "kv.slnf"), "-c", "Release", "-v", "quiet", "--disable-build-servers", "-p:RunAnalyzers=false",
                "-p:EnforceCodeStyleInBuild=false", $"-p:SourceRevisionId={commit}");
            await File.WriteAllTextAsync(stamp, "");
        }
        return new NodeBuild(commit, Built("KvStore.Server"), Built("KvStore.Cli"));

        string Built(string project) => Path.Combine(folder, "artifacts", "bin", project, "release", $"{project}.dll");
    }

    private static async Task Run(string program, params string[] arguments)
    {
        var ended = await Programs.Run(program, arguments);
        Assert.True(ended.ExitCode == 0, $"An earlier build failed. It needs a clone with the whole history. {program}: {ended.Output}\n{ended.Errors}");
    }
}
