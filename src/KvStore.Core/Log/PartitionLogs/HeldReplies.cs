using KvStore.Core.Calls;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The replies that a leader delays after their batch has ended, each for a limited time. Holding a reply affects neither the
/// rows nor other calls. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class HeldReplies(OutboxRelay outbox, LogOptions options, LogOutput output)
{
    private readonly List<Held> _held = [];
    private readonly HashSet<byte[]> _watched = new(KeyOrder.Instance);
    private int _watchers;

    public TimeSpan? NextTick { get; private set; }

    /// <summary>Takes the replies of a batch that has ended, and runs the reads again whose rows it has changed.</summary>
    public void OnBatch(LogBatch? batch, CallQueue calls, TimeSpan now)
    {
        while (output.ToHold.TryDequeue(out var reply))
        {
            var hold = reply.Result.Hold;
            if (hold is ReplyHold.UntilChanged && (reply.Call.HasWaited || _watchers == options.MaxWatchers))
            {
                output.Effects.Add(reply);
                continue;
            }
            if (hold is ReplyHold.UntilChanged watch)
            {
                _ = _watched.Add(watch.Row);
                _watchers++;
            }
            // Half of the remaining time is left for the reply, or for the second evaluation.
            var wait = hold is ReplyHold.UntilDelivered { IsRequired: false } ? options.HoldFor : options.WatchFor;
            _held.Add(new Held(reply, now + (wait < (reply.Call.Deadline - now) / 2 ? wait : (reply.Call.Deadline - now) / 2)));
        }
        if (_watchers > 0 && batch is not null) RunAgain(batch, calls);
    }

    public void Advance(TimeSpan now)
    {
        NextTick = null;
        if (_held.Count > 0) ReleaseDue(now);
    }

    public void ReleaseAll()
    {
        foreach (var held in Take(_ => true)) Release(held.Reply);
    }

    private void RunAgain(LogBatch batch, CallQueue calls)
    {
        var changed = batch.Writes.Select(write => write.Key).Where(_watched.Contains).ToHashSet(KeyOrder.Instance);
        if (changed.Count == 0) return;
        foreach (var held in Take(held => held.Reply.Result.Hold is ReplyHold.UntilChanged watch && changed.Contains(watch.Row)))
        {
            held.Reply.Call.HasWaited = true;
            calls.Add(held.Reply.Call);
        }
    }

    private void ReleaseDue(TimeSpan now)
    {
        foreach (var held in Take(held => now >= held.Until || IsOver(held.Reply.Result.Hold!, now))) Release(held.Reply);
        foreach (var held in _held) NextTick = Times.Earliest(NextTick, held.Until);
    }

    private bool IsOver(ReplyHold hold, TimeSpan now)
    {
        if (hold is not ReplyHold.UntilDelivered(var marks, var isRequired)) return false;
        for (var i = 0; i < marks.Count; i++)
        {
            if (!outbox.HasDelivered(marks[i]) && (isRequired || !outbox.IsStuck(marks[i].Destination, now))) return false;
        }
        return true;
    }

    private void Release(LogEffect.Reply reply)
    {
        var status = reply.Call.Function.IsRead ? RequestResult.NotDone : RequestResult.Unknown;
        var hasFailed = reply.Result.Hold is ReplyHold.UntilDelivered { IsRequired: true } delivery
            && !delivery.Marks.All(outbox.HasDelivered);
        output.Effects.Add(hasFailed ? reply with { Result = new(status, CommandFailure.TooFewPrimaries, Answer: null) } : reply);
    }

    private List<Held> Take(Predicate<Held> isTaken)
    {
        if (!_held.Exists(isTaken)) return [];
        var taken = _held.FindAll(isTaken);
        _held.RemoveAll(isTaken);
        _watched.Clear();
        _watchers = 0;
        foreach (var held in _held)
        {
            if (held.Reply.Result.Hold is ReplyHold.UntilChanged watch)
            {
                _ = _watched.Add(watch.Row);
                _watchers++;
            }
        }
        return taken;
    }

    private sealed record Held(LogEffect.Reply Reply, TimeSpan Until);
}

/// <summary>What a function's reply waits for.</summary>
internal abstract record ReplyHold
{
    private ReplyHold()
    {
    }

    /// <summary>The delivery of outbox entries.</summary>
    /// <param name="Marks">The entries.</param>
    /// <param name="IsRequired">Whether the call fails if they are not delivered in time. A write is then unknown.</param>
    public sealed record UntilDelivered(IReadOnlyList<OutboxMark> Marks, bool IsRequired) : ReplyHold;

    /// <summary>A change of a row, after which the call, which must be a read, runs once more.</summary>
    public sealed record UntilChanged(byte[] Row) : ReplyHold;
}
