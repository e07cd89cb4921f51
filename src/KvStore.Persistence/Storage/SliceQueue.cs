using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;

namespace KvStore.Persistence.Storage;

/// <summary>
/// Sends the appends and claims for one slice, with one request in flight. Those that arrive meanwhile share the next request,
/// and so one round of the log. Thread-safe.
/// <para>Invariant: writes run in the order of their submission, which is also the order of their ids.</para>
/// </summary>
internal sealed class SliceQueue(OpenJournal journal, BucketKey slice)
{
    /// <summary>A request takes no further write once it has this cost.</summary>
    private const int RequestCost = 1 << 20;

    private static readonly TimeSpan MaxGathering = TimeSpan.FromMilliseconds(5), TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly Queue<Pending> _waiting = new();
    private bool _isSending;

    /// <summary>Completes when the queue has the expected length.</summary>
    private (int Length, TaskCompletionSource Reached)? _gathering;

    public Task<(AppendOutcome Outcome, long Highest)> Submit(JournalWrite write)
    {
        var result = new TaskCompletionSource<(AppendOutcome, long)>();
        lock (_waiting)
        {
            var store = journal.Store;
            _waiting.Enqueue(new Pending(write with { WriteId = store.NextId() }, store.Client.Now + store.Timeout, result));
            if (_gathering is var (length, reached) && _waiting.Count >= length) reached.TrySetResult();
            if (_isSending) return result.Task;
            _isSending = true;
        }
        _ = SendAll();
        return result.Task;
    }

    private async Task SendAll()
    {
        while (Take() is { Count: > 0 } batch)
        {
            try
            {
                var request = new AppendEvents(slice, journal.Layout.IndexesAll, batch.ConvertAll(pending => pending.Write));
                var sentAt = journal.Client.Now;
                var outcomes = AppendEvents.ReadReply(await journal.Send(request, batch[0].Deadline));
                var gathered = Gather(batch.Count, (journal.Client.Now - sentAt) / 2);
                for (var i = 0; i < batch.Count; i++) batch[i].Result.SetResult(outcomes[i]);
                await gathered;
            }
            catch (Exception problem)
            {
                foreach (var pending in batch) pending.Result.TrySetException(problem);
            }
        }
    }

    /// <summary>
    /// Waits briefly for the next writes of the actors that are about to be confirmed. Otherwise busy actors form two groups that
    /// alternate, which doubles both their latency and the number of batches.
    /// </summary>
    private async Task Gather(int confirmed, TimeSpan atMost)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            if (_waiting.Count + confirmed < 2 || atMost < TimerResolution) return;
            _gathering = (_waiting.Count + confirmed, reached);
        }
        using var timer = journal.Client.Timers.CreateTimer(
            _ => reached.TrySetResult(), state: null, atMost < MaxGathering ? atMost : MaxGathering, Timeout.InfiniteTimeSpan);
        await reached.Task;
    }

    private List<Pending> Take()
    {
        var (batch, cost) = (new List<Pending>(), 0L);
        lock (_waiting)
        {
            while (cost < RequestCost && batch.Count < SortedRequest.MaxRows && _waiting.TryDequeue(out var next))
            {
                batch.Add(next);
                cost += next.Write.Cost;
            }
            (_isSending, _gathering) = (batch.Count > 0, null);
        }
        return batch;
    }

    private sealed record Pending(JournalWrite Write, TimeSpan Deadline, TaskCompletionSource<(AppendOutcome, long)> Result);
}
