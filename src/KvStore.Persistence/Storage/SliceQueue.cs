using System.Diagnostics;
using KvStore.Client.Diagnostics;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;

namespace KvStore.Persistence.Storage;

/// <summary>
/// Sends the appends and claims for one slice, with one request in flight. Those that arrive meanwhile share the next request,
/// and so one round of the log. Thread-safe.
/// <para>Invariant: writes run in the order of their submission, which is also the order of their ids.</para>
/// </summary>
internal sealed class SliceQueue(OpenJournal journal, BucketKey slice, AppendWaves waves)
{
    /// <summary>A request takes no further write once it has this cost.</summary>
    private const int RequestCost = 1 << 20;

    private readonly Queue<Pending> _waiting = new();
    private bool _isSending;

    public Task<(AppendOutcome Outcome, long Highest)> Submit(JournalWrite write)
    {
        var result = new TaskCompletionSource<(AppendOutcome, long)>();
        lock (_waiting)
        {
            var store = journal.Store;
            var deadline = store.Client.Now + store.Timeout;
            _waiting.Enqueue(new Pending(write with { WriteId = store.NextId() }, deadline, CallerTraces.Current, result));
            waves.OnQueued();
            if (_isSending) return result.Task;
            _isSending = true;
        }
        _ = SendAll();
        return result.Task;
    }

    private static ActivityContext[] TracesOf(List<Pending> batch) => batch.Exists(pending => pending.Traces.Count > 0)
        ? [.. batch.SelectMany(pending => pending.Traces).Distinct()]
        : [];

    private async Task SendAll()
    {
        AppendWave? wave = null;
        while (Take() is { Count: > 0 } batch) wave = await Send(batch, wave);
        waves.Leave(wave);
    }

    /// <summary>Completes when the next request is due, with its wave.</summary>
    private async Task<AppendWave?> Send(List<Pending> batch, AppendWave? wave)
    {
        // Otherwise every request would be in the trace of the write that has started this loop.
        CallerTraces.Current = TracesOf(batch);
        var sentAt = journal.Client.Now;
        (AppendOutcome, long)[] outcomes;
        try
        {
            var request = new AppendEvents(slice, journal.Layout.IndexesAll, batch.ConvertAll(pending => pending.Write));
            outcomes = AppendEvents.ReadReply(await journal.Send(request, batch[0].Deadline));
            if (outcomes.Length != batch.Count) throw new InvalidDataException("The reply to an append lacks outcomes.");
        }
        catch (Exception problem)
        {
            waves.Leave(wave);
            foreach (var pending in batch) pending.Result.SetException(problem);
            return null;
        }

        // The wave must expect the actors' next writes before they can make them.
        var nextWave = waves.OnReply(wave, batch.Count, IsBusy(batch.Count), journal.Client.Now - sentAt);
        for (var i = 0; i < batch.Count; i++) batch[i].Result.SetResult(outcomes[i]);
        return await nextWave;
    }

    private bool IsBusy(int confirmed)
    {
        lock (_waiting) return _waiting.Count + confirmed > 1;
    }

    private List<Pending> Take()
    {
        var batch = new List<Pending>();
        var cost = 0L;
        lock (_waiting)
        {
            while (cost < RequestCost && batch.Count < SortedRequest.MaxRows && _waiting.TryDequeue(out var next))
            {
                batch.Add(next);
                cost += next.Write.Cost;
            }
            _isSending = batch.Count > 0;
        }
        return batch;
    }

    private sealed record Pending(
        JournalWrite Write, TimeSpan Deadline, IReadOnlyList<ActivityContext> Traces,
        TaskCompletionSource<(AppendOutcome, long)> Result);
}
