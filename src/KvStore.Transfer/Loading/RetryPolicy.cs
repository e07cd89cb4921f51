using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using KvStore.Wire;
using Polly;
using Polly.Retry;

namespace KvStore.Transfer.Loading;

/// <summary>
/// Repeats an idempotent request until it succeeds or times out, because a node may restart during a long run. An attempt that
/// has begun is not interrupted. Thread-safe.
/// </summary>
/// <param name="timeout">The time after which a request's failure is final.</param>
/// <param name="cancelled">Ends the attempts.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class RetryPolicy(TimeSpan timeout, CancellationToken cancelled = default)
{
    private static readonly ResiliencePropertyKey<Predicate<Outcome<object>>> Repeats = new(nameof(Repeats));

    private static readonly ResiliencePipeline Pipeline = new ResiliencePipelineBuilder()
        .AddRetry(new RetryStrategyOptions
        {
            MaxRetryAttempts = int.MaxValue,
            Delay = TimeSpan.FromMilliseconds(200),
            ShouldHandle = attempt =>
                ValueTask.FromResult(attempt.Context.Properties.GetValue(Repeats, _ => false)(attempt.Outcome)),
        })
        .Build();

    /// <summary>Limits concurrent retries, because overload may have caused the failures.</summary>
    private readonly SemaphoreSlim _retries = new(8);

    /// <summary>Sends a request that reports a failure in its result, as those of the .NET client do.</summary>
    /// <param name="request">Sends the request once.</param>
    /// <param name="problemOf">Returns a result's error message, or an empty string on success.</param>
    /// <exception cref="TransferAbortedException">The request was denied, or did not succeed in time.</exception>
    public async Task<T> Until<T>(Func<Task<T>> request, Func<T, string> problemOf)
    {
        var problem = "";
        var last = await Run(Attempt, outcome => outcome.Exception is null && IsTemporary(), cancelled);
        if (problem.Length == 0) return last;
        // Keep only the first sentence. The rest of the client's message is about one key, not the whole run.
        throw new TransferAbortedException(IsTemporary() ? problem.Split(". ")[0] : problem);

        bool IsTemporary() => problem.Length > 0 && !DenialText.IsDenial(problem);

        async Task<T> Attempt()
        {
            var result = await request();
            problem = problemOf(result);
            return result;
        }
    }

    /// <summary>Sends a request that throws on failure, and throws the exception of its last attempt.</summary>
    /// <param name="request">Sends the request once.</param>
    /// <param name="isTemporary">Whether another attempt may overcome an exception.</param>
    /// <param name="stop">Ends the attempts of this request, in place of the policy's token.</param>
    public Task<T> While<T>(Func<Task<T>> request, Predicate<Exception> isTemporary, CancellationToken stop) =>
        Run(request, outcome => outcome.Exception is { } problem && isTemporary(problem), stop);

    private async Task<T> Run<T>(Func<Task<T>> request, Predicate<Outcome<object>> isTemporary, CancellationToken stop)
    {
        // Polly continues on the thread pool, which a caller that needs no retries, such as a simulation, may not expect.
        if (timeout == TimeSpan.Zero) return await request();
        var began = Stopwatch.GetTimestamp();
        var attempts = 0;
        var context = ResilienceContextPool.Shared.Get(stop);
        context.Properties.Set(Repeats, outcome => isTemporary(outcome) && Stopwatch.GetElapsedTime(began) < timeout);
        try
        {
            return await Pipeline.ExecuteAsync(_ => new ValueTask<T>(Attempt()), context);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }

        Task<T> Attempt()
        {
            attempts++;
            return attempts == 1 ? request() : Repeat(request, stop);
        }
    }

    private async Task<T> Repeat<T>(Func<Task<T>> request, CancellationToken stop)
    {
        await _retries.WaitAsync(stop);
        try
        {
            return await request();
        }
        finally
        {
            _retries.Release();
        }
    }
}
