using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Transfer;
using KvStore.Transfer.Exporting;
using KvStore.Transfer.Following;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>kv export with the URL of a Redis server.</summary>
internal sealed class ServerExportVerb(VerbContext context, ServerTransfer options, FeedStart from, bool overwrites)
{
    private readonly FinishExchange _finish = new(options);
    private readonly FinishReport _report = new(
        context, options.Mode, "export", $"{options.Server} has caught up with the cluster");

    public async Task<int> Run()
    {
        if (await _finish.AskFollower(context.Cancelled) is { } answered) return _report.Print(answered);
        using var folder = new WorkFolder(options.Folder, "Name another folder with --work.");
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        var setup = new ServerExportSetup(context, options, client);
        var (state, buckets, start) = await setup.Prepare(folder, from, overwrites);
        try
        {
            using var line = new ProgressLine();
            var target = new ExportTarget(client, options.Server, options.Rules.With(state.Mapping), options.Timeout);
            await using var export = new LiveExport(target, buckets, folder, state, context.Cancelled) { Progress = line };
            await export.Start(start);
            var result = await _finish.Run(export.FollowUntil, isWanted => Finish(export, client, buckets, isWanted));
            if (result.Problem is not null) return _report.Print(result);
            await RequireSameBuckets(setup, state.Mapping, buckets);
            await export.Complete();
            _finish.Answer(result);
            return _report.Print(result);
        }
        catch (Exception problem) when (ReasonOf(problem) is { } reason)
        {
            _finish.AnswerEnded(reason);
            throw new CliException(ExitCode.Unknown, $"the export is not finished. {reason} Run the command again to continue.");
        }
    }

    private static string? ReasonOf(Exception problem) =>
        problem is KvException ? problem.Message : TransferAbortedException.ReasonOf(problem);

    /// <summary>A client may have written to a database that was empty at the start.</summary>
    private static async Task RequireSameBuckets(ServerExportSetup setup, KeyMapping mapping, List<BucketDefinition> followed)
    {
        var added = (await setup.BucketsOf(mapping)).ExceptBy(followed.Select(static one => one.Name), static one => one.Name);
        if (added.FirstOrDefault() is { } bucket)
            throw new TransferAbortedException($"Bucket '{bucket.Name}' had no change feed when this process began.");
    }

    private async Task<FinishResult> Finish(
        LiveExport export, KvClient client, List<BucketDefinition> buckets, Func<bool> isWanted)
    {
        var members = (await client.GetRingAsync()).Members.Length;
        var hasFallbacks = buckets.Exists(bucket => bucket.Quorum.Sloppy && bucket.Quorum.N < members);
        return hasFallbacks && await HintedWrites.UntilDelivered(context, options.Timeout, isWanted) is { } problem
            ? new FinishResult(problem)
            : await export.Finish(isWanted);
    }
}
