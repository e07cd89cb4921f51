using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// The watches of the .NET clients that use this node. A client has one request open for each, which is answered when there are
/// changes. Owned by the <see cref="AnnouncementsActor"/>.
/// </summary>
internal sealed class ClientWatches(ClusterContext node, Subscriptions subscriptions)
{
    public const int MaxWatches = 4096;

    /// <summary>The limit on the buffers of all watches together.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>The number of ticks without a request after which a watch ends.</summary>
    private const int IdleTicks = 120;

    private static readonly int WaitTicks = (int)(AnnouncementProtocol.Watch.MaxWait / Subscriptions.TickInterval);

    private readonly Dictionary<RequestId, Watch> _watches = [];
    private readonly HashSet<Watch> _due = [];
    private readonly ExpiryReader _expiries = new();
    private long _bytes;

    public void OnRequest(AnnouncementProtocol.Watch request, IActorRef client)
    {
        var refusal = request.Ends ? null : RefusalOf(request);
        if (_watches.GetValueOrDefault(request.Id) is { } known
            && (request.Ends || refusal is not null || known.Buffer.Replies != request.Replies))
            End(known);
        if (refusal is not null) client.Tell(new ClientProtocol.BadRequest(request.Request, refusal));
        else if (request.Ends) client.Tell(new AnnouncementProtocol.Watched(request.Request, node.Self.Id, 0, false, []));
        else
        {
            var watch = _watches.GetValueOrDefault(request.Id) ?? Begin(request);
            watch.Open = (request.Request, client);
            watch.Ticks = 0;
            if (!watch.Buffer.IsEmpty) _due.Add(watch);
        }
    }

    public void OnTick()
    {
        foreach (var watch in _watches.Values.ToList())
        {
            if (++watch.Ticks >= IdleTicks) End(watch);
            else if (watch.Ticks >= WaitTicks && watch.Open is not null) _due.Add(watch);
        }
    }

    /// <summary>Answers the requests that have changes, or have waited long enough.</summary>
    public void Flush()
    {
        foreach (var watch in _due)
        {
            if (watch.Open is not var (request, client)) continue;
            _bytes -= watch.Buffer.Bytes;
            var (looksAgain, changes) = watch.Buffer.Take();
            _bytes += watch.Buffer.Bytes;
            watch.Open = null;
            client.Tell(new AnnouncementProtocol.Watched(request, node.Self.Id, watch.Buffer.Replies, looksAgain, changes));
        }
        _due.Clear();
    }

    private string? RefusalOf(AnnouncementProtocol.Watch request) =>
        node.Ring.Value!.Buckets.Find(request.Interest.Bucket) is null
            || request.Interest.Kind is not (InterestKind.Key or InterestKind.Prefix)
            ? BadRequestCodec.NoBucket(request.Interest.Bucket)
        : ReadinessCheck.IsIsolated(node.Ring.Value!, node.IsReachable)
            ? BadRequestCodec.Temporary("This node reaches too few nodes to learn of changes. Nothing was done. Use another.")
        : _watches.Count >= MaxWatches && !_watches.ContainsKey(request.Id)
            ? $"A node serves at most {MaxWatches} watches. Nothing was done. Watch a prefix instead of many keys."
        : null;

    private Watch Begin(AnnouncementProtocol.Watch request)
    {
        var watch = _watches[request.Id] = new Watch(this, request.Id, request.Interest);
        subscriptions.Add(_expiries, Interest.Expiries);
        subscriptions.Add(watch, watch.Interest);
        subscriptions.Confirm(new Action(watch.OnConfirmed));
        return watch;
    }

    private void End(Watch watch)
    {
        _watches.Remove(watch.Id);
        subscriptions.Remove(watch, watch.Interest);
        if (_watches.Count == 0) subscriptions.Remove(_expiries, Interest.Expiries);
        _bytes -= watch.Buffer.Bytes;
        watch.Buffer.LookAgain();
        _due.Add(watch);
    }

    /// <summary>Until it is confirmed, it tells its client nothing: the first event says that it is time to read.</summary>
    private sealed class Watch(ClientWatches all, RequestId id, Interest watched) : IChangeReader
    {
        private bool _isConfirmed;

        public RequestId Id => id;

        public Interest Interest => watched;

        public WatchBuffer Buffer { get; } = new();

        public (RequestId Request, IActorRef Client)? Open { get; set; }

        /// <summary>The number of ticks since the last request.</summary>
        public int Ticks { get; set; }

        public void OnConfirmed()
        {
            _isConfirmed = true;
            OnMissed();
        }

        public void OnChange(Interest interest, in Announcement change)
        {
            if (!_isConfirmed) return;
            all._bytes -= Buffer.Bytes;
            Buffer.Add(change, hasRoom: all._bytes + Buffer.Bytes < MaxBytes);
            all._bytes += Buffer.Bytes;
            all._due.Add(this);
        }

        public void OnMissed()
        {
            if (!_isConfirmed) return;
            all._bytes -= Buffer.Bytes;
            Buffer.LookAgain();
            all._due.Add(this);
        }

        public void OnFlushed(IReadOnlyList<BucketName> buckets)
        {
            if (buckets.Contains(watched.Bucket)) OnMissed();
        }
    }

    /// <summary>Holds the interest in expiries for all watches. That interest selects no key.</summary>
    private sealed class ExpiryReader : IChangeReader
    {
        public void OnChange(Interest interest, in Announcement change)
        {
        }

        public void OnMissed()
        {
        }

        public void OnFlushed(IReadOnlyList<BucketName> buckets)
        {
        }
    }
}
