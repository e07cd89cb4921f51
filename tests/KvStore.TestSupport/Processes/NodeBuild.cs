namespace KvStore.TestSupport.Processes;

/// <summary>The build that a node of a test runs.</summary>
/// <param name="Name">For test output.</param>
/// <param name="Server">The node's executable.</param>
/// <param name="Cli">The kv command of the same build, which has the .NET client beside it.</param>
internal sealed record NodeBuild(string Name, string Server, string Cli)
{
    private const string LastCommit = "55845622";

    public static readonly NodeBuild Today = new("today's", Programs.Server, Programs.Cli);

    private static readonly SemaphoreSlim OneBuildAtATime = new(1);

    /// <summary>The cluster version to which a setting limits the node; null if there is no limit.</summary>
    public int? MaxLevel { get; private init; }

    public string Settings =>
        MaxLevel is { } clusterVersion ? $"kv-store.node.max-cluster-version = {clusterVersion}" : "";

    /// <summary>Release 0.5.0, whose highest cluster version is 6.</summary>
    public static async Task<NodeBuild> LastRelease() =>
        new(LastCommit, await Build("src", "KvStore.Server"), await Build("src", "KvStore.Cli"));

    /// <summary>Returns the executable of an example of release 0.5.0, with the libraries of that release.</summary>
    public static Task<string> ExampleOfLastRelease(string name) => Build("examples", name);

    public NodeBuild HeldAt(int clusterVersion) =>
        this with { Name = $"{Name}, held at {clusterVersion}", MaxLevel = clusterVersion };

    /// <summary>Builds a project of the last release once, keeps it under artifacts, and returns its executable.</summary>
    private static async Task<string> Build(string parent, string project)
    {
        var folder = Path.Combine(Programs.Root, "artifacts", "earlier", LastCommit);
        var stamp = Path.Combine(folder, $"built-{project}");
        await OneBuildAtATime.WaitAsync();
        try
        {
            if (!File.Exists(stamp))
            {
                await CheckOut(folder);
                // The release was written for an earlier SDK and runtime, and treats the new warnings as errors.
                await Run(
                    "dotnet", "build", Path.Combine(folder, parent, project), "-c", "Release", "-v", "quiet", "-nodeReuse:false",
                    "-p:NuGetAudit=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
                    "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major", $"-p:SourceRevisionId={LastCommit}");
                await File.WriteAllTextAsync(stamp, "");
            }
        }
        finally
        {
            OneBuildAtATime.Release();
        }
        return Path.Combine(folder, "artifacts", "bin", project, "release", $"{project}.dll");
    }

    /// <summary>The files get the time of their commit, so a repetition causes no rebuild.</summary>
    private static async Task CheckOut(string folder)
    {
        var archive = Path.Combine(folder, "sources.tar");
        Directory.CreateDirectory(folder);
        await Run("git", "-C", Programs.Root, "archive", "--output", archive, LastCommit);
        await Run("tar", "-xf", archive, "-C", folder, "--exclude=global.json");
        File.Delete(archive);
    }

    private static async Task Run(string program, params string[] arguments)
    {
        var ended = await Programs.Run(program, arguments, timeout: TimeSpan.FromMinutes(30));
        ended.EnsureSuccess($"An earlier build, which needs a clone with the whole history: {program}");
    }
}
