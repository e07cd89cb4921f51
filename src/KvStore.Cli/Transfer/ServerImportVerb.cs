using System.Diagnostics;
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
internal sealed class ServerImportVerb(VerbContext context, ServerImportOptions options)
{
    private readonly FinishRequest _request = new(options.Folder);
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public async Task<int> Run()
    {
        if (options.Mode == ServerImportMode.Finish && await AskFollower() is { } answered) return Report(answered);
        using var folder = new WorkFolder(options.Folder, "Name another folder with --work.");
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        using var source = new RedisSource(options.Server, context.Cancelled);
        var (progress, target) = await new ServerImportSetup(context, options, folder).Prepare(client, source);
        try
        {
            var result = await Copy(folder, source, target);
            if (result.Problem is null) await Complete(folder, progress, source, target, result);
            return Report(result);
        }
        catch (Exception problem) when (ReasonOf(problem) is { } reason)
        {
            _request.Answer(new FinishResult($"{reason} The process that followed has ended."));
            throw new CliException(ExitCode.Unknown, $"the import is not finished. {reason} Run the command again to continue.");
        }
    }

    private string? ReasonOf(Exception problem) => problem is WriteRefusedException
        ? $"The disk of {options.Folder} is full."
        : TransferAbortedException.ReasonOf(problem);

    private async Task<FinishResult?> AskFollower()
    {
        try
        {
            return await _request.Ask(new FinishSubject($"{options.Server}", options.NamedMapping), context.Cancelled);
        }
        catch (OperationCanceledException)
        {
            return new FinishResult("It was stopped. The import keeps following, unless it has just reported its end.");
        }
    }

    private async Task<FinishResult> Copy(WorkFolder folder, RedisSource source, FollowTarget target)
    {
        using var shadow = new Shadow(options.ShadowFolder);
        using var line = new ProgressLine();
        var rules = options.Rules.With(target.Mapping);
        await using var import = new LiveImport(shadow, folder, source, target, rules, context.Cancelled) { Progress = line };
        return await Task.Factory.StartNew(
            () => options.Mode == ServerImportMode.Follow ? Follow(import) : import.Finish(isWanted: static () => true),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private FinishResult Follow(LiveImport import)
    {
        while (true)
        {
            import.FollowUntil(_request.IsOpen);
            if (_request.Subject() is not { } subject) continue;
            var result = MismatchOf(subject) is { } mismatch ? new FinishResult(mismatch) : import.Finish(_request.IsOpen);
            if (result.Problem is null) return result;
            _request.Answer(new FinishResult($"{result.Problem} The import keeps following."));
        }
    }

    private string? MismatchOf(FinishSubject subject)
    {
        if (subject.Server != $"{options.Server}")
            return $"The process in this folder follows {options.Server}, and not {subject.Server}.";
        return subject.Mapping is { } named && named != options.NamedMapping ? ServerImportSetup.OtherKeys : null;
    }

    private async Task Complete(
        WorkFolder folder, FollowProgress progress, RedisSource source, FollowTarget target, FinishResult result)
    {
        await target.CheckAll(source.DatabasesOf(source.ReadLayout()), context.Cancelled);
        folder.Save(progress with { FinishedAt = DateTimeOffset.UtcNow });
        _request.Answer(result);
        options.DeleteShadow();
    }

    private int Report(FinishResult result)
    {
        if (result.Problem is { } problem)
        {
            var advice = options.Mode == ServerImportMode.Once ? ", or add --follow" : "";
            throw new CliException(ExitCode.Unknown, $"the import is not finished. {problem} Run the command again{advice}.");
        }
        var seconds = Math.Round(_clock.Elapsed.TotalSeconds, 1);
        if (context.WantsJson)
        {
            Json.Write(new { schema = 1, outcome = Json.OutcomeOf(isComplete: true), refused = result.Skipped, seconds });
            return ExitCode.Done;
        }
        Console.WriteLine($"finished: the cluster has caught up with {options.Server}, after {seconds:0.0} s");
        if (result.Skipped > 0)
            Console.WriteLine($"left out: {ProgressLine.Count(result.Skipped, "key")}, refused; kv diff names them");
        return ExitCode.Done;
    }
}
