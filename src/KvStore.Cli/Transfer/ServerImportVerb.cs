using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Storage;
using KvStore.Transfer;
using KvStore.Transfer.Following;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>kv import with the URL of a Redis server.</summary>
internal sealed class ServerImportVerb(VerbContext context, ServerTransfer options)
{
    private readonly FinishExchange _finish = new(options);
    private readonly FinishReport _report = new(
        context, options.Mode, "import", $"the cluster has caught up with {options.Server}");

    public async Task<int> Run()
    {
        if (await _finish.AskFollower(context.Cancelled) is { } answered) return _report.Print(answered);
        using var folder = new WorkFolder(options.Folder, "Name another folder with --work.");
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        using var source = new RedisSource(options.Server, context.Cancelled);
        var (progress, target) = await new ServerImportSetup(context, options, folder).Prepare(client, source);
        try
        {
            var result = await Copy(folder, source, target);
            if (result.Problem is null) await Complete(folder, progress, source, target, result);
            return _report.Print(result);
        }
        catch (Exception problem) when (ReasonOf(problem) is { } reason)
        {
            _finish.AnswerEnded(reason);
            throw new CliException(ExitCode.Unknown, $"the import is not finished. {reason} Run the command again to continue.");
        }
    }

    private string? ReasonOf(Exception problem) => problem is WriteRefusedException
        ? $"The disk of {options.Folder} is full."
        : TransferAbortedException.ReasonOf(problem);

    private async Task<FinishResult> Copy(WorkFolder folder, RedisSource source, FollowTarget target)
    {
        using var shadow = new Shadow(options.ShadowFolder);
        using var line = new ProgressLine();
        var rules = options.Rules.With(target.Mapping);
        await using var import = new LiveImport(shadow, folder, source, target, rules, context.Cancelled) { Progress = line };
        return await _finish.Run(
            isDone => Task.Factory.StartNew(
                () => import.FollowUntil(isDone), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default),
            isWanted => Task.Factory.StartNew(
                () => import.Finish(isWanted), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    private async Task Complete(
        WorkFolder folder, FollowProgress progress, RedisSource source, FollowTarget target, FinishResult result)
    {
        await target.CheckAll(source.DatabasesOf(source.ReadLayout()), context.Cancelled);
        folder.Save(progress with { FinishedAt = DateTimeOffset.UtcNow });
        _finish.Answer(result);
        options.DeleteShadow();
    }
}
