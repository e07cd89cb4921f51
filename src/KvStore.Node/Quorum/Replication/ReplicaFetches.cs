using Akka.Actor;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Runs one replica's fetches of large objects, with limited concurrency. Owned by one replica;
/// not thread-safe.
/// </summary>
/// <param name="host">The replica's services.</param>
/// <param name="context">The node's replica context.</param>
/// <param name="self">Receives the sources' replies, <see cref="Tagged"/> with negative numbers.</param>
/// <param name="write">Writes pages, and calls back with whether they are stored.</param>
internal sealed class ReplicaFetches(
    IUpkeepRequests host, ReplicaContext context, IActorRef self, Action<BucketKey, PageBatch, Action<bool>> write)
{
    public const int MaxConcurrent = 8;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromSeconds(3);

    private readonly List<CellFetch> _running = [];
    private readonly Queue<CellFetch> _waiting = [];
    private readonly Dictionary<long, (CellFetch Fetch, TimeSpan Until)> _pending = [];

    public bool IsRunning => _running.Count > 0;

    public void Begin(CellFetch fetch)
    {
        if (_running.Count == 0) host.StartTimer(this, Tick, OnTick);
        _waiting.Enqueue(fetch);
        RunMore();
    }

    public void OnAnswer(Tagged answer)
    {
        if (!_pending.Remove(answer.Tag, out var pending)) return;
        if (answer.Answer is ReplicaProtocol.CellsReply cells) Step(pending.Fetch, cells);
        else Fail(pending.Fetch);
        RunMore();
    }

    /// <summary>Fails all running and queued fetches.</summary>
    public void EndAll()
    {
        foreach (var fetch in _running.Concat(_waiting)) host.Replica.OnFetchFailed(fetch, host.Now, host.Effects);
        Forget();
    }

    /// <summary>Discards all fetches without notifying the replica, which no longer tracks them.</summary>
    public void Forget()
    {
        _running.Clear();
        _waiting.Clear();
        _pending.Clear();
    }

    private void RunMore()
    {
        while (_running.Count < MaxConcurrent && _waiting.TryDequeue(out var fetch))
        {
            _running.Add(fetch);
            Step(fetch);
        }
    }

    private void Step(CellFetch fetch, ReplicaProtocol.CellsReply? answer = null)
    {
        try
        {
            if (answer is null || fetch.OnAnswer(answer.State, answer.Pieces)) Perform(fetch, fetch.Next());
            else Fail(fetch);
        }
        catch (CellsException failure)
        {
            Fail(fetch);
            if (failure.Problem == CellsProblem.Damaged) host.Effects.Add(new ReplicaEffect.PageLost(fetch.Key));
        }
    }

    private void Perform(CellFetch fetch, FetchStep step)
    {
        switch (step)
        {
            case FetchStep.Query ask when ask.Holder != host.Self:
                var tag = -context.Disk.NextLife();
                _pending.Add(tag, (fetch, host.Now.Now + Timeout));
                context.Peers.Link(ask.Holder).Tell(
                    new ReplicaProtocol.AskCells(host.Partition, fetch.Key, ask.Hash, ask.Queries), new TaggedRef(self, tag));
                break;
            case FetchStep.Write staged:
                write(fetch.Key, staged.Pages, isStored => OnStaged(fetch, isStored));
                break;
            case FetchStep.Done:
                _running.Remove(fetch);
                host.Replica.OnFetched(fetch, host.Now, host.Effects);
                break;
            default:
                // This node's own digest refers to data that it no longer has.
                Fail(fetch);
                break;
        }
    }

    private void OnStaged(CellFetch fetch, bool isStored)
    {
        if (!_running.Contains(fetch)) return;
        if (isStored) Step(fetch);
        else Fail(fetch);
        RunMore();
    }

    private void Fail(CellFetch fetch)
    {
        _running.Remove(fetch);
        host.Replica.OnFetchFailed(fetch, host.Now, host.Effects);
    }

    private void OnTick()
    {
        foreach (var (tag, pending) in _pending)
        {
            if (pending.Until <= host.Now.Now && _pending.Remove(tag)) Fail(pending.Fetch);
        }
        RunMore();
        foreach (var fetch in _running.Concat(_waiting)) host.Replica.OnFetchSlow(fetch, host.Now, host.Effects);
        if (_running.Count > 0) host.StartTimer(this, Tick, OnTick);
    }
}
