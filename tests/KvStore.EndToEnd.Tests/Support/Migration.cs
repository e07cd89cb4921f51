using KvStore.TestSupport.Redis;

namespace KvStore.EndToEnd;

/// <summary>The commands of a move from a Redis server to a real cluster, or back.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="url">The server.</param>
/// <param name="options">Further arguments of each command.</param>
internal sealed class Migration(RealCluster cluster, string url, params string[] options) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-migration-").FullName;
    private ChildProcess? _follower;
    private int _runs;

    public Migration(RealCluster cluster, RedisServer source, params string[] options)
        : this(cluster, $"redis://127.0.0.1:{source.Port}", options)
    {
    }

    public ChildProcess Follower => _follower!;

    public string Work => Path.Combine(_folder, "work");

    /// <summary>import or export.</summary>
    public string Verb { get; init; } = "import";

    public string[] Arguments => [Verb, url, "--work", Work, .. options];

    /// <summary>Starts a server that sends its snapshots at once, and has a backlog that outlasts a restart of kv.</summary>
    public static Task<RedisServer> StartRedis(params string[] more) =>
        RedisServer.Start(["--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb", .. more]);

    /// <summary>Kills the process that follows, if there is one, and starts another.</summary>
    public void StartFollowing(params string[] more)
    {
        _follower?.Dispose();
        _follower = new ChildProcess(
            [.. cluster.Command, .. Arguments, "--follow", .. more, "--data", cluster.Folder],
            Path.Combine(_folder, $"{++_runs}.log"));
    }

    public Task UntilLogged(string text) =>
        Follower.Until(() => Task.FromResult(Follower.Log.Contains(text, StringComparison.Ordinal)), $"kv prints '{text}'");

    public Task<Ended> Run(params string[] more) => cluster.Kv([.. Arguments, .. more]);

    public Task<Ended> Diff(params string[] more) => cluster.Kv(["diff", url, .. options, .. more]);

    /// <summary>Finishes the move, and asserts that the two sides are equal.</summary>
    public async Task FinishAndCompare()
    {
        var finished = await Run("--finish");
        Assert.True(finished.ExitCode == 0, $"{finished}\n{_follower?.Log}");
        var compared = await Diff();
        Assert.True(compared.ExitCode == 0, $"{compared}\n{_follower?.Log}");
    }

    public void Dispose()
    {
        _follower?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
