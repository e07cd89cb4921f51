using System.Diagnostics;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer;
using KvStore.Transfer.Following;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

internal enum ServerImportMode
{
    /// <summary>Copies a server whose writers have stopped.</summary>
    Once,

    Follow,

    /// <summary>Ends an import that has been following, whether its process still runs or not.</summary>
    Finish,
}

/// <summary>kv import with the URL of a Redis server.</summary>
/// <param name="context">The command.</param>
/// <param name="server">The source.</param>
/// <param name="rules">The user's choices.</param>
/// <param name="path">The work folder.</param>
internal sealed class ServerImportVerb(VerbContext context, RedisAddress server, FollowRules rules, string path)
{
    private readonly FinishRequest _request = new(path);
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public required ServerImportMode Mode { get; init; }

    public required bool Restarts { get; init; }

    public required TimeSpan Timeout { get; init; }

    /// <summary>Whether to ask before a new import overwrites keys.</summary>
    public required bool Asks { get; init; }

    public async Task<int> Run()
    {
        if (Mode == ServerImportMode.Finish && await AskFollower() is { } answered) return Report(answered);
        using var folder = new WorkFolder(path, "Name another folder with --work.");
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        using var source = new RedisSource(server, context.Cancelled);
        var (progress, target) = await Prepare(folder, client, source);
        try
        {
            return Report(await Copy(folder, source, progress, target));
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            if (_request.IsOpen) _request.Answer(new FinishResult(Sent: 0, $"{reason} The process that followed has ended."));
            throw new CliException(ExitCode.Unknown, $"the import is not finished. {reason} Run the command again to continue.");
        }
    }

    private static CliException Refused(string reason) => new(ExitCode.Failed, $"{reason} Nothing was written.");

    /// <summary>Returns null if no process follows, or if it ends without a result.</summary>
    private async Task<FinishResult?> AskFollower()
    {
        if (!WorkFolder.IsInUse(path)) return null;
        _request.Clear();
        while (true)
        {
            var isRunning = WorkFolder.IsInUse(path);
            if (_request.Ask() is { } result) return result;
            if (!isRunning) return null;
            await Task.Delay(TimeSpan.FromMilliseconds(10), context.Cancelled);
        }
    }

    private async Task<(FollowProgress, FollowTarget)> Prepare(WorkFolder folder, KvClient client, RedisSource source)
    {
        _request.Clear();
        var ring = await client.GetRingAsync();
        var earlier = EarlierProgress(folder, ring);
        var progress = earlier ?? new FollowProgress($"{ring.Cluster}", ring.Epoch.Generation, ring.Epoch.Number, rules.Mapping);
        var target = new FollowTarget(client, progress.Mapping, new RingEpoch(progress.Generation, progress.Epoch), Timeout);
        try
        {
            var databases = source.DatabasesOf(source.ReadLayout());
            var buckets = progress.Mapping.BucketsOf(databases).Select(name => target.Check(ring, name).Name).ToList();
            if ((await OwnAccount.ForData(context)).Rights.Role != Role.Admin)
                throw Refused("An import from a server needs the role admin. Use another account.");
            if (earlier is null && Asks) await ImportOutput.ConfirmOverwrite(context, buckets, keys: long.MaxValue);
        }
        catch (Exception problem) when (problem is RedisException or TransferAbortedException)
        {
            throw Refused(problem.Message);
        }
        if (earlier is not null) return (progress, target);
        folder.Finish();
        DeleteShadow(folder);
        folder.Save(progress);
        return (progress, target);
    }

    /// <summary>Returns the progress of the import to continue, or null to begin one.</summary>
    private FollowProgress? EarlierProgress(WorkFolder folder, Ring ring)
    {
        var saved = folder.Load<FollowProgress>(Restarts ? ResumeMode.Restart : ResumeMode.Resume, "the import");
        if (saved is null && Mode == ServerImportMode.Finish)
            throw Refused($"No import of {server} has begun. Give the same URL and --work as with --follow.");
        if (saved is null || (saved.FinishedAt is not null && Mode == ServerImportMode.Once)) return null;
        if (saved.FinishedAt is { } time)
            throw Refused(
                $"This import was finished at {time:u}, and clients may have written to the cluster since. "
                + "To overwrite their keys with a new import, use --follow --restart.");
        if (saved.Cluster != $"{ring.Cluster}")
            throw Refused($"The import in {path} is for another cluster. Name another folder with --work, or add --restart.");
        var isSame = WorkFolder.Fingerprint(saved.Mapping) == WorkFolder.Fingerprint(rules.Mapping);
        var namesNoKeys = rules.Mapping is { Rules: [], Filter: { Buckets: [], Patterns: [] } };
        if (isSame || (namesNoKeys && Mode == ServerImportMode.Finish)) return saved;
        throw Refused("The import was begun with another database, --bucket, --match, --into or --map. Use those, or --restart.");
    }

    private async Task<FinishResult> Copy(WorkFolder folder, RedisSource source, FollowProgress progress, FollowTarget target)
    {
        FinishResult result;
        using (var shadow = new Shadow(folder.PathOf("shadow")))
        using (var line = new ProgressLine())
        {
            var chosen = rules.With(progress.Mapping);
            await using var import = new LiveImport(shadow, folder, source, target, chosen, context.Cancelled)
            {
                Progress = line,
            };
            result = await Task.Factory.StartNew(
                () => Drive(import), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        if (result.Problem is not null) return result;
        var ring = await target.Client.RequireRing(isFresh: true, context.Cancelled);
        var databases = source.DatabasesOf(source.ReadLayout());
        foreach (var bucket in progress.Mapping.BucketsOf(databases)) target.Check(ring, bucket);
        folder.Save(progress with { FinishedAt = DateTimeOffset.UtcNow });
        if (_request.IsOpen) _request.Answer(result);
        DeleteShadow(folder);
        return result;
    }

    private FinishResult Drive(LiveImport import)
    {
        while (true)
        {
            if (Mode == ServerImportMode.Follow) import.FollowUntil(() => _request.IsOpen);
            var problem = import.Finish();
            if (problem is null || Mode != ServerImportMode.Follow) return new FinishResult(import.Sent, problem);
            _request.Answer(new FinishResult(import.Sent, $"{problem} The import keeps following."));
        }
    }

    private static void DeleteShadow(WorkFolder folder)
    {
        if (Directory.Exists(folder.PathOf("shadow"))) Directory.Delete(folder.PathOf("shadow"), recursive: true);
    }

    private int Report(FinishResult result)
    {
        if (result.Problem is { } problem)
        {
            var advice = Mode == ServerImportMode.Once ? " or add --follow" : "";
            throw new CliException(ExitCode.Unknown, $"the import is not finished. {problem} Run the command again{advice}.");
        }
        var seconds = Math.Round(_clock.Elapsed.TotalSeconds, 1);
        var outcome = Json.OutcomeOf(isComplete: true);
        if (context.WantsJson) Json.Write(new { schema = 1, outcome, sent = result.Sent, seconds });
        else Console.WriteLine($"finished: the cluster has all writes of {server}, after {seconds:0.0} s");
        return ExitCode.Done;
    }
}
