using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Fetches the cells that a replica lacks to merge a large object. The call that brought the object's digest waits for the fetch,
/// as do the calls behind it. Owned by one <see cref="CallScheduler"/>; not thread-safe.
/// <para>Invariants: (1) a key has at most one fetch; (2) the stored state stays intact until the fetch ends, so reads continue;
/// (3) a long fetch refuses its waiting calls and continues, so it blocks no fence and no other key.</para>
/// </summary>
internal sealed class PendingFetches(
    ReplicaState state, KeyQueues queues, CallEvaluator evaluator, PendingStores stores, CallScheduler scheduler,
    ReplicaOptions options)
{
    private readonly HashSet<KeyHash> _compared = [];

    /// <summary>
    /// Whether a fetch has already removed the cells that the source of a fill with this state has reaped. An object that is
    /// newer than the source's keeps differing from it, so each attempt of the fill would otherwise fail on the same long fetch.
    /// </summary>
    public bool HasCompared(BucketKey key, SiblingSet ofSource) => _compared.Contains(new KeyHash(key, ofSource.Hash));

    public void ForgetComparisons() => _compared.Clear();

    /// <summary>Starts a fetch. A fallback refuses the waiting calls instead if it would have to copy too much.</summary>
    public void Begin(PendingKey pending, LargeMerge merge, ReplicaTime time, List<ReplicaEffect> effects)
    {
        pending.Fetch = new CellFetch(pending.Key, merge, stores.Pages!, options.FetchStepBytes);
        if (state.Role == ReplicaRole.Primary || merge.Arriving.Cells.Bytes - merge.Held.Cells.Bytes <= options.MaxFallbackBytes)
            effects.Add(new ReplicaEffect.Fetch(pending.Fetch));
        else
            OnFailed(pending.Fetch, time, effects);
    }

    /// <summary>Stores the result of a finished fetch. The key's calls resume after that store.</summary>
    public void OnFetched(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (KeyOf(fetch) is not { } pending)
            return;
        var call = new ReplicaCall(CallId.None, CallKind.Merge, state.Fence.Epoch);
        var result = fetch.Result;
        if (result.IsEmpty)
            DropStagedPages(pending, effects);
        if (fetch.RemovesReapedCells)
            _compared.Add(new KeyHash(pending.Key with { Key = Key.Create(pending.Key.Key.Memory.ToArray()) }, fetch.Cause.Hash));
        evaluator.ObserveFetched(pending, fetch.Cause, result, time);
        queues.Enter(call);
        pending.InFlight.Add(call);

        // The store may wait behind a proposal, and is then written after the key has forgotten this fetch.
        pending.EndsStaging = fetch.HasStagedPages;
        stores.Store(pending, result, state.Incarnation.LastMinted, effects);
        pending.Fetch = null;
        // A leader serves its state without the change that it is proposing. That state is the base to which the change applies.
        if (fetch.HasCause || fetch.Cause.Cells.Change?.FollowsFrom(result.Context) == true)
            pending.Waiting.Find(waiting => waiting.Carries(pending, fetch.Cause))?.OnFetched(fetch.Cause);
        else
            RefuseWaiting(pending, waiting => waiting.Carries(pending, fetch.Cause), time, effects);
    }

    /// <summary>Abandons a fetch and refuses the calls that wait for the key. The stored state is unchanged.</summary>
    public void OnFailed(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (KeyOf(fetch) is not { } pending)
            return;
        DropStagedPages(pending, effects);
        RefuseWaiting(pending, static _ => true, time, effects);
        queues.Remove(pending);
    }

    /// <summary>Called periodically during a fetch. Refuses the calls that have waited for a full period.</summary>
    public void OnSlow(CellFetch fetch, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (KeyOf(fetch) is not { } pending)
            return;
        RefuseWaiting(pending, static waiting => waiting.HasWaited, time, effects);
        foreach (var waiting in pending.Waiting)
            waiting.HasWaited = true;
    }

    private PendingKey? KeyOf(CellFetch fetch) =>
        queues.Find(fetch.Key) is { } pending && pending.Fetch == fetch ? pending : null;

    private static void DropStagedPages(PendingKey pending, List<ReplicaEffect> effects)
    {
        if (pending.Fetch!.HasStagedPages)
            effects.Add(new ReplicaEffect.WritePages(pending.Key, pending.Fetch.DeletionOfStaged()));
    }

    private void RefuseWaiting(PendingKey pending, Predicate<ReplicaCall> which, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var refused = pending.Waiting.FindAll(which);
        pending.Waiting.RemoveAll(which);
        foreach (var call in refused)
        {
            queues.Refuse(call, Refusal.Busy, effects);
            call.Withdraw();
        }

        scheduler.Resume([.. refused.SelectMany(static call => call.Keys ?? [])], time, effects);
        state.Fence.Confirm(effects);
    }
}
