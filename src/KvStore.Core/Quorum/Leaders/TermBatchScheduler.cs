using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// Forms the batches of one partition whose commands run in a term. Unlike <see cref="TermlessBatchScheduler"/>, it never waits
/// for another node, because the replicas refuse the batches of a superseded term. Owned by one leader; not thread-safe.
/// <para>Invariants: (1) a key is in at most one batch at a time; (2) all calls of a batch have the same mandate; (3) a batch
/// skips the quorum read only if a majority answered for its keys in the same term and within
/// <see cref="TermlessBatchScheduler.Freshness"/>.</para>
/// </summary>
internal sealed class TermBatchScheduler
{
    private readonly LeaderQueues _queues = new();
    private (Mandate? Mandate, RingEpoch Epoch, ulong Reachability) _conditions;
    private long _generation;
    private int _runningBatches;
    private bool _isClosing;

    /// <inheritdoc cref="TermlessBatchScheduler.DelaysWriteOf"/>
    public bool DelaysWriteOf(BucketKey key) => !_isClosing && _queues.IsInUse(key);

    public void OnCall(
        ReadOnlySpan<BucketKey> keys, BucketDefinition bucket, BatchCall call, in LeaderView view, List<LeaderEffect> effects)
    {
        if (_isClosing)
        {
            effects.Add(new LeaderEffect.Refuse(call, CommandFailure.Unreachable));
            return;
        }
        if (keys is [var only] && (call.Mandate, view.PreferenceList.Epoch, view.ReachabilityVersion) == _conditions
            && _queues.TryBeginAlone(only, bucket, call, _generation, view.Now) is { } batch)
        {
            _runningBatches++;
            effects.Add(new LeaderEffect.Begin(batch));
            return;
        }
        _queues.Add(keys, bucket, call);
        Advance(call.Mandate, view, effects);
    }

    /// <inheritdoc cref="TermlessBatchScheduler.OnBatchEnded"/>
    public void OnBatchEnded(
        CommandBatch batch, bool isDone, TimeSpan? confirmedAt, in LeaderView view, List<LeaderEffect> effects)
    {
        _runningBatches--;
        _queues.End(batch, isDone ? confirmedAt + TermlessBatchScheduler.Freshness : TimeSpan.Zero, view.Now);
        if (_isClosing) Close(effects);
        else Advance(_conditions.Mandate, view, effects);
    }

    /// <inheritdoc cref="TermlessBatchScheduler.OnPartEnded"/>
    public void OnPartEnded(BucketKey record, in LeaderView view, List<LeaderEffect> effects)
    {
        _queues.EndHold(record);
        OnTick(view, effects);
    }

    /// <inheritdoc cref="TermlessBatchScheduler.OnTick"/>
    public void OnTick(in LeaderView view, List<LeaderEffect> effects)
    {
        if (!_isClosing) Advance(_conditions.Mandate, view, effects);
    }

    /// <inheritdoc cref="TermlessBatchScheduler.OnClose"/>
    public void OnClose(List<LeaderEffect> effects)
    {
        if (_isClosing) return;
        _isClosing = true;
        Close(effects);
    }

    private void Close(List<LeaderEffect> effects)
    {
        _queues.RefuseAll(CommandFailure.Unreachable, effects);
        if (_runningBatches == 0) effects.Add(LeaderEffect.Closed.Instance);
    }

    private void Advance(Mandate? mandate, in LeaderView view, List<LeaderEffect> effects)
    {
        // A change of term, ring or reachability invalidates earlier quorum reads. Reachability is included because the other
        // side of a network partition may have written without a term.
        var conditions = (mandate, view.PreferenceList.Epoch, view.ReachabilityVersion);
        if (conditions != _conditions)
        {
            _conditions = conditions;
            _generation++;
        }
        _queues.EvictIdle(_generation, view.Now);
        _queues.EndOverdueHolds(view.Now, effects);
        for (; _queues.Next(_generation, view.Now, effects) is { } batch; _runningBatches++)
            effects.Add(new LeaderEffect.Begin(batch));
    }
}
