using System.Diagnostics;
using Polly;
using Polly.Retry;

namespace KvStore.Cli.Nodes;

/// <summary>Repeats an idempotent request until a timeout. An attempt that has begun is not interrupted. Thread-safe.</summary>
internal static class TimedRetry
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

    /// <summary>Returns the result of the last attempt, or throws its exception.</summary>
    /// <param name="attempt">Sends the request.</param>
    /// <param name="isTemporary">Whether a result or an exception is a failure that another attempt may overcome.</param>
    /// <param name="timeout">The time after which a failure is final.</param>
    /// <param name="cancelled">Ends the attempts.</param>
    public static async Task<T> Run<T>(
        Func<Task<T>> attempt, Predicate<Outcome<object>> isTemporary, TimeSpan timeout, CancellationToken cancelled)
    {
        // Polly continues on the thread pool, which a caller that needs no retries, such as a simulation, may not expect.
        if (timeout == TimeSpan.Zero) return await attempt();
        var began = Stopwatch.GetTimestamp();
        var context = ResilienceContextPool.Shared.Get(cancelled);
        context.Properties.Set(Repeats, outcome => isTemporary(outcome) && Stopwatch.GetElapsedTime(began) < timeout);
        try
        {
            return await Pipeline.ExecuteAsync(_ => new ValueTask<T>(attempt()), context);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }
    }
}
