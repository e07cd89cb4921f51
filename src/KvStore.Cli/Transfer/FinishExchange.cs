using KvStore.Transfer.Following;

namespace KvStore.Cli.Transfer;

/// <summary>Both ends of --finish: the kv that asks, and the one that follows and answers.</summary>
internal sealed class FinishExchange(ServerTransfer options)
{
    private readonly FinishRequest _request = new(options.Folder);

    /// <summary>Returns the answer of the process that follows, or null if this one must do the work.</summary>
    public async Task<FinishResult?> AskFollower(CancellationToken cancelled)
    {
        if (options.Mode != ServerTransferMode.Finish) return null;
        try
        {
            return await _request.Ask(new FinishSubject($"{options.Server}", options.NamedMapping), cancelled);
        }
        catch (OperationCanceledException)
        {
            return new FinishResult("It was stopped. kv keeps following, unless it has just reported its end.");
        }
    }

    /// <summary>
    /// Runs a transfer to its end. With --follow, that is the first --finish that succeeds, which is not answered yet.
    /// </summary>
    /// <param name="followUntil">Follows until its argument returns true.</param>
    /// <param name="finish">Tries to finish while its argument returns true.</param>
    public async Task<FinishResult> Run(Func<Func<bool>, Task> followUntil, Func<Func<bool>, Task<FinishResult>> finish)
    {
        if (options.Mode != ServerTransferMode.Follow) return await finish(static () => true);
        while (true)
        {
            await followUntil(_request.IsOpen);
            if (_request.Subject() is not { } subject) continue;
            var result = MismatchOf(subject) is { } mismatch ? new FinishResult(mismatch) : await finish(_request.IsOpen);
            if (result.Problem is null) return result;
            Answer(new FinishResult($"{result.Problem} kv keeps following."));
        }
    }

    public void Answer(FinishResult result) => _request.Answer(result);

    public void AnswerEnded(string reason) => Answer(new FinishResult($"{reason} The process that followed has ended."));

    private string? MismatchOf(FinishSubject subject)
    {
        if (subject.Server != $"{options.Server}")
            return $"The process in this folder follows {options.Server}, and not {subject.Server}.";
        return subject.Mapping is { } named && named != options.NamedMapping ? ServerTransfer.OtherKeys : null;
    }
}
