using System.Diagnostics.CodeAnalysis;
using KvStore.Cli.Nodes;
using KvStore.Wire;

namespace KvStore.Cli.Transfer;

/// <summary>
/// Retries a request until it succeeds or times out, because a node may restart during a long run. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class RetryPolicy(TimeSpan timeout, CancellationToken cancelled)
{
    /// <summary>Limits concurrent retries, because overload may have caused the failures.</summary>
    private readonly SemaphoreSlim _retries = new(8);

    /// <param name="request">An idempotent request.</param>
    /// <param name="problemOf">Returns a result's error message, or an empty string on success.</param>
    /// <exception cref="TransferAbortedException">The request was denied, or did not succeed in time.</exception>
    public async Task<T> Until<T>(Func<Task<T>> request, Func<T, string> problemOf)
    {
        var problem = "";
        var last = await TimedRetry.Run(Attempt, outcome => outcome.Exception is null && IsTemporary(), timeout, cancelled);
        if (problem.Length == 0) return last;
        // Keep only the first sentence. The rest of the client's message is about one key, not the whole run.
        throw new TransferAbortedException(IsTemporary() ? problem.Split(". ")[0] : problem);

        bool IsTemporary() => problem.Length > 0 && !DenialText.IsDenial(problem);

        async Task<T> Attempt()
        {
            var result = await (problem.Length == 0 ? request() : Repeat(request));
            problem = problemOf(result);
            return result;
        }
    }

    private async Task<T> Repeat<T>(Func<Task<T>> request)
    {
        await _retries.WaitAsync(cancelled);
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
