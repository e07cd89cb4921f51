using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Storage;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Serves other nodes' fetches of large objects. Each fetch reads from an engine snapshot, so the object can keep changing
/// meanwhile. Owned by one replica; not thread-safe.
/// </summary>
internal sealed class CellSources(IUpkeepRequests host, LsmStore store)
{
    private const int MaxSnapshots = 32 * ReplicaFetches.MaxConcurrent;

    /// <summary>
    /// The idle time after which a snapshot is released. A snapshot prevents the engine from discarding overwritten data.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The open snapshots, with the most recently used last.</summary>
    private readonly List<Source> _snapshots = [];

    public IWireMessage Answer(ReplicaProtocol.AskCells ask)
    {
        try
        {
            // A first request carries the hash of an absent key, and must not match a snapshot in which the key was absent.
            var source = (ask.Hash == 0 ? null : _snapshots.Find(kept => kept.State.Hash == ask.Hash && kept.Key == ask.Key))
                ?? Open(ask.Key);
            _snapshots.Remove(source);
            _snapshots.Add(source with { LastUsedAt = host.Now.Now });
            Sweep();
            var pages = new StoredPages(store, host.Self, host.Partition, source.Snapshot)
            {
                BeforeDiskRead = EventLoop.BeforeBlocking,
            };
            var cells = source.State.Cells.On(pages, ask.Key);
            return new ReplicaProtocol.CellsReply(source.State, cells.IsLarge ? CellSource.Answer(cells, ask.Queries) : []);
        }
        catch (Exception e) when (e is CellsException or StorageException)
        {
            if (e is CellsException { Problem: CellsProblem.Damaged }) host.Effects.Add(new ReplicaEffect.PageLost(ask.Key));
            Release(kept => kept.Key == ask.Key);
            return new ReplicaProtocol.ReplicaRefused(host.Self, Refusal.Unreadable, host.Replica.Fence);
        }
    }

    public void ReleaseAll() => Release(static _ => true);

    private Source Open(BucketKey key)
    {
        // Adds the snapshot before reading it, so that it is released if the read fails.
        _snapshots.Add(new Source(key, store.Snapshot(), SiblingSet.Empty, host.Now.Now));
        EventLoop.BeforeBlocking();
        if (SiblingSetCodec.TryRead(store.Get(DataKeys.State(host.Partition, key), _snapshots[^1].Snapshot), out var state))
            _snapshots[^1] = _snapshots[^1] with { State = state };
        return _snapshots[^1];
    }

    private void Sweep()
    {
        var now = host.Now.Now;
        var surplus = _snapshots.Count > MaxSnapshots ? _snapshots[0] : null;
        Release(kept => now - kept.LastUsedAt >= IdleTimeout || kept == surplus);
        if (_snapshots.Count > 0) host.StartTimer(this, IdleTimeout, Sweep);
    }

    private void Release(Predicate<Source> which)
    {
        foreach (var source in _snapshots.FindAll(which)) source.Snapshot.Dispose();
        _snapshots.RemoveAll(which);
    }

    private sealed record Source(BucketKey Key, StoreSnapshot Snapshot, SiblingSet State, TimeSpan LastUsedAt);
}
