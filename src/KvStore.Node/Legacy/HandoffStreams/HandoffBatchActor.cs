using Akka.Actor;
using Akka.Event;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.HandoffStreams;

/// <summary>
/// Stores one batch of a stream. It passes its items to the replica and then, page by page, an empty state for every other local
/// key in the batch's key range. If any item of a page is rejected, the whole page is retried, which is safe because merging is
/// idempotent. It notifies its parent, a fill, when everything is stored, and then stops.
/// <para>Invariants: (1) each request carries the current ring's epoch, because the replica's fence follows that ring and passes
/// the stream's epoch whenever another partition's move advances it; (2) nothing is sent once the partition is no longer being
/// filled; (3) no key in the batch's range is skipped.</para>
/// </summary>
internal sealed class HandoffBatchActor : ReceiveActor, IWithTimers
{
    private const int MaxPage = 256;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StreamContext _context;
    private readonly ulong _session;
    private readonly HandoffEffect.Store _store;
    private readonly HashSet<BucketKey> _streamed = [];
    private List<KeyState> _page = [];
    private BucketKey? _after;
    private TimeSpan _paused;

    public HandoffBatchActor(StreamContext context, ulong session, HandoffEffect.Store store)
    {
        (_context, _session, _store, _after) = (context, session, store, store.After);
        Receive<ReplicaProtocol.ReplicaStored>(_ => NextPage());
        Receive<ReplicaProtocol.ReplicaRefused>(_ => OnRefused());
        Receive<Retry>(_ => Offer());
        Receive<ReceiveTimeout>(_ => Context.Parent.Tell(BatchLost.Instance));
        SetReceiveTimeout(context.StoreTimeout);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StreamContext context, ulong session, HandoffEffect.Store store) =>
        LocalProps.Of(() => new HandoffBatchActor(context, session, store)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PreStart()
    {
        _page = [.. _store.States];
        _streamed.UnionWith(_page.Select(static state => state.Key));
        Offer();
    }

    private void Offer()
    {
        var (ring, partition) = (_context.Ring.Value!, _store.Handoff.Partition);
        if (ring.PhaseOf(partition) != MovePhase.WriteBothReadOld) return; // the stream is stopping, and this actor with it
        if (_page.Count == 0) NextPage();
        else _context.Replicas.Tell(new HandoffMessages.StoreStreamed(ring.Epoch, partition, _page, _store.Seen));
    }

    private void OnRefused()
    {
        if ((_paused += _context.RetryPause) < _context.StoreTimeout)
            Timers.StartSingleTimer(Retry.Instance, Retry.Instance, _context.RetryPause);
        else Context.Parent.Tell(BatchLost.Instance);
    }

    /// <summary>Sends the next page of local keys that are not in the batch. When none remain, the batch is stored.</summary>
    private void NextPage()
    {
        try
        {
            _page = [.. StoredKeys().Take(MaxPage).Select(key => new KeyState(key, SiblingSet.Empty))];
        }
        catch (StorageException e)
        {
            // Anti-entropy repairs unreadable data. A restart would only store the same batch again.
            _page = [];
            _log.Warning("Some old data in partition {0} cannot be read, and stays until copies are compared: {1}",
                _store.Handoff.Partition, e.Message);
        }
        if (_page.Count > 0)
        {
            Offer();
            return;
        }
        Context.Parent.Tell(new BatchStored(_session, _store));
        Context.Stop(Self);
    }

    private IEnumerable<BucketKey> StoredKeys()
    {
        var partition = _store.Handoff.Partition;
        using var states = _context.Disk.Store.NewIterator(
            new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
        if (_after is { } after) states.Seek([.. DataKeys.State(partition, after), 0]);
        else states.SeekToFirst();
        for (; states.Valid; states.Next())
        {
            if (!DataKeys.TryReadState(states.Key, out _, out var key)) continue;
            if (!_store.Spans(key)) break;
            _after = key;
            if (!_streamed.Contains(key)) yield return key;
        }
    }

    /// <summary>To the parent: the replica has stored the whole batch.</summary>
    public sealed record BatchStored(ulong Session, HandoffEffect.Store Store) : ILocalMessage;

    /// <summary>
    /// To the parent: the replica has restarted and will not reply, or it keeps rejecting the batch. The source may have lost a
    /// large object since it streamed the digest.
    /// </summary>
    public sealed class BatchLost : ILocalMessage
    {
        public static readonly BatchLost Instance = new();
    }

    private sealed class Retry : ILocalMessage
    {
        public static readonly Retry Instance = new();
    }
}
