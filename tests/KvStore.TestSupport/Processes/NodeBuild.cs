namespace KvStore.TestSupport.Processes;

/// <summary>The build that a node of a test runs.</summary>
/// <param name="Name">For test output.</param>
/// <param name="Server">The node's executable.</param>
/// <param name="Cli">The kv command of the same build, which has the .NET client beside it.</param>
internal sealed record NodeBuild(string Name, string Server, string Cli)
{
    public static readonly NodeBuild Today = new("today's", Programs.Server, Programs.Cli);

    private static readonly SemaphoreSlim OneBuildAtATime = new(1);

    /// <summary>The cluster version to which a setting limits the node; null if there is no limit.</summary>
    public int? MaxLevel { get; private init; }

    public string Settings => MaxLevel is { } clusterVersion ? $"kv-store.node.max-level = {clusterVersion}" : "";

    /// <summary>Release 0.5.0, whose highest cluster version is 6. Only long tests may build any other commit.</summary>
    public static Task<NodeBuild> LastRelease() => Of("55845622");

    /// <summary>Release 0.3.0, the last that serves requests below cluster version 4.</summary>
    public static Task<NodeBuild> ThirdRelease() => Of("60b50ff4");

    /// <summary>Release 0.2.0, the last that can be held below cluster version 3.</summary>
    public static Task<NodeBuild> SecondRelease() => Of("534fd6f");

    /// <summary>A build whose client does not support hashes, lists or sets.</summary>
    public static Task<NodeBuild> BeforeObjects() => Of("3482e5a");

    public NodeBuild HeldAt(int clusterVersion) =>
        this with { Name = $"{Name}, held at {clusterVersion}", MaxLevel = clusterVersion };

    /// <summary>Builds a commit of the repository's history once, and keeps it under artifacts.</summary>
    private static async Task<NodeBuild> Of(string commit)
    {
        var folder = Path.Combine(Programs.Root, "artifacts", "earlier", commit);
        await OneBuildAtATime.WaitAsync();
        try
        {
            await Build(commit, folder);
        }
        finally
        {
            OneBuildAtATime.Release();
        }
        return new NodeBuild(commit, Built("KvStore.Server"), Built("KvStore.Cli"));

        string Built(string project) => Path.Combine(folder, "artifacts", "bin", project, "release", $"{project}.dll");
    }

    private static async Task Build(string commit, string folder)
    {
        var (archive, stamp) = (Path.Combine(folder, "sources.tar"), Path.Combine(folder, "built"));
        if (File.Exists(stamp)) return;
        Directory.CreateDirectory(folder);
        await Run("git", "-C", Programs.Root, "archive", "--output", archive, commit);
        await Run("tar", "-xf", archive, "-C", folder);
        File.Delete(archive);
        foreach (var project in (string[])["KvStore.Server", "KvStore.Cli"])
        {
            // A release treats warnings as errors, so an advisory that was published after it would fail its restore.
            await Run(
                "dotnet", "build", Path.Combine(folder, "src", project), "-c", "Release", "-v", "quiet", "-nodeReuse:false",
                "-p:NuGetAudit=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
                $"-p:SourceRevisionId={commit}");
        }
        await File.WriteAllTextAsync(stamp, "");
    }

    private static async Task Run(string program, params string[] arguments)
    {
        var ended = await Programs.Run(program, arguments, timeout: TimeSpan.FromMinutes(30));
        ended.EnsureSuccess($"An earlier build, which needs a clone with the whole history: {program}");
    }
}
