using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Transfer.Following;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>
/// The options with which kv import and kv export name a Redis server, and follow its or the cluster's changes.
/// </summary>
/// <param name="verb">import or export.</param>
internal sealed class ServerTransferOptions(string verb)
{
    private readonly RedisOptions _redis = new();
    private readonly Option<bool> _follow = new("--follow")
    {
        Description = "with a server: copy while clients write, and keep copying their changes until --finish",
    };
    private readonly Option<bool> _finish = new("--finish")
    {
        Description = "after the writers have stopped, wait for their last change and end --follow",
    };
    private readonly Option<string?> _work = new("--work")
    {
        Description = "the folder for the progress of --follow (default: under ~/.local/state/kvstore)",
    };

    public Option[] All => [_follow, _finish, _work, .. _redis.All];

    /// <param name="parsed">The command line.</param>
    /// <param name="url">The server.</param>
    /// <param name="bulk">The options that files have too.</param>
    /// <param name="into">The bucket that stands for the server's database, or null.</param>
    /// <param name="skipsRefused">Whether keys may be left out.</param>
    public ServerTransfer Read(ParseResult parsed, string url, BulkOptions.Chosen bulk, string? into, bool skipsRefused)
    {
        if (bulk.Tables.Count > 0 || bulk.Format is not null || bulk.Rate is not null)
            throw BulkOptions.Wrong("--table, --format and --rate do not apply to a server.");
        var restarts = bulk.Unfinished == ResumeMode.Restart;
        var mode = (parsed.GetValue(_follow), parsed.GetValue(_finish)) switch
        {
            (var follows, false) => follows ? ServerTransferMode.Follow : ServerTransferMode.Once,
            (false, true) when !restarts => ServerTransferMode.Finish,
            _ => throw BulkOptions.Wrong("--finish cannot be used with --follow or --restart."),
        };
        var server = _redis.AddressOf(parsed, url);
        var rules = new FollowRules(_redis.MappingOf(parsed, server, bulk.Filter, into), HttpVerb.Remark)
        {
            SkipsRefused = skipsRefused,
            AcceptsLoss = _redis.AcceptsLoss(parsed),
        };
        RefuseCircle(parsed, server);
        return new ServerTransfer(server, rules, FolderOf(parsed, server, verb), mode, bulk.Timeout) { Restarts = restarts };
    }

    /// <summary>Each direction would bring earlier values back, and overwrite later ones.</summary>
    private void RefuseCircle(ParseResult parsed, RedisAddress server)
    {
        var opposite = verb == "import" ? "export" : "import";
        string[] folders = [FolderOf(parsed, server, opposite), DefaultFolderOf(server, opposite)];
        if (Array.Exists(folders, WorkFolder.IsInUse))
            throw new CliException(
                ExitCode.Failed, $"kv {opposite} is still running for {server}; nothing was done. Finish it first.");
    }

    private static string DefaultFolderOf(RedisAddress server, string direction) =>
        WorkFolder.DefaultPath($"{direction}s", new { server = $"{server}", server.Database });

    /// <summary>The user's folder may have other files, and may be readable by other users.</summary>
    private string FolderOf(ParseResult parsed, RedisAddress server, string direction) => parsed.GetValue(_work) is { } work
        ? Path.Combine(Path.GetFullPath(work), $"kvstore-{direction}")
        : DefaultFolderOf(server, direction);
}
