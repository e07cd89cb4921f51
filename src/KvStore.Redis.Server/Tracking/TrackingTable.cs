using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Node.Announcements;
using KvStore.Ports;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Redis.Server.Tracking;

/// <summary>
/// The keys and prefixes that this node's connections track. It turns announcements into invalidations. Thread-safe.
/// <para>Invariants: (1) a key is tracked, and its interest confirmed, before it is read, or else an invalidation follows the
/// read; (2) a connection stops tracking a key only with an invalidation, or when it turns tracking off; (3) an invalidation
/// follows the reply of a read that is in flight, because a push follows the replies of all commands in its connection's
/// pipeline.</para>
/// </summary>
internal sealed class TrackingTable(KeyValueGateway gateway, RespConnections connections) : IChangeReader
{
    /// <summary>Beyond this, the oldest keys are invalidated.</summary>
    public const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>What a key counts besides its length, and what each of its connections counts.</summary>
    public const int KeyBytes = 384, ClientBytes = 96;

    public const int MaxPrefixes = 1024;

    private readonly Lock _lock = new();
    private readonly HashSet<TrackingClient> _clients = [];
    private readonly Dictionary<CancellationToken, TrackingClient> _authors = [];
    private readonly Dictionary<BucketKey, LinkedListNode<TrackedKey>> _keys = [];
    private readonly LinkedList<TrackedKey> _byAge = new();
    private readonly InterestIndex<TrackingClient> _prefixes = new();
    private readonly List<(Interest Interest, TrackingClient Holder)> _found = [];
    private volatile bool _isInUse;
    private long _bytes, _moments;

    public bool IsInUse => _isInUse;

    /// <summary>The numbers for INFO.</summary>
    public (int Keys, long Items, int Prefixes) Counts
    {
        get
        {
            lock (_lock) return (_keys.Count, _clients.Sum(client => (long)client.Keys.Count), _prefixes.Count);
        }
    }

    private NodeAnnouncements Announcements => gateway.Announcements;

    public static RefusedException TooManyPrefixes() => new(
        $"a node tracks at most {MaxPrefixes} prefixes of at most {Key.MaxLength} bytes; nothing was changed");

    /// <summary>Turns tracking on, or changes its options.</summary>
    /// <exception cref="RefusedException">There would be too many prefixes.</exception>
    public void Enable(TrackingClient client, TrackingOptions options)
    {
        lock (_lock)
        {
            var prefixes = options.Prefixes.Select(InterestIn).ToList();
            if (_prefixes.Count + prefixes.Count(prefix => !_prefixes.Contains(prefix)) > MaxPrefixes) throw TooManyPrefixes();
            client.Options = options;
            client.IsRedirectBroken = false;
            _isInUse = true;
            if (_clients.Add(client) && _clients.Count == 1) Announcements.Register(this, Interest.Expiries, isAdded: true);
            foreach (var prefix in prefixes)
            {
                if (_prefixes.Add(prefix, client)) Announcements.Register(this, prefix, isAdded: true);
            }
            ObserveWrites(client, options.NoLoop);
        }
    }

    public void Disable(TrackingClient client)
    {
        lock (_lock)
        {
            if (!_clients.Remove(client)) return;
            foreach (var key in client.Keys.ToList()) Untrack(_keys[key], client);
            foreach (var prefix in _prefixes.RemoveAll(client)) Announcements.Register(this, prefix, isAdded: false);
            ObserveWrites(client, isObserved: false);
            if (!(_isInUse = _clients.Count > 0)) Announcements.Register(this, Interest.Expiries, isAdded: false);
        }
    }

    /// <summary>Tracks keys for a connection. They may be read when the task has completed.</summary>
    public Task Track(TrackingClient client, IEnumerable<BucketKey> keys)
    {
        lock (_lock)
        {
            if (!_clients.Contains(client)) return Task.CompletedTask;
            var added = new List<TrackedKey>();
            var confirmations = new HashSet<Task>();
            foreach (var key in keys)
            {
                if (_keys.TryGetValue(key, out var place)) confirmations.Add(place.Value.Confirmed);
                else added.Add((place = Add(key)).Value);
                if (!client.Keys.Add(place.Value.Key)) continue;
                place.Value.Clients.Add(client);
                _bytes += ClientBytes;
            }
            if (added.Count > 0 && Announcements.Confirm() is var confirmed && confirmations.Add(confirmed))
                added.ForEach(tracked => tracked.Confirmed = confirmed);
            while (_bytes > MaxBytes) Invalidate(_byAge.First!, RequestId.None);
            return Task.WhenAll(confirmations);
        }
    }

    /// <summary>Returns a number that increases with each call.</summary>
    public long NextMoment() => Interlocked.Increment(ref _moments);

    /// <summary>
    /// Tracks keys that a command has already read. Those that were not tracked when it began may have changed unnoticed, so they
    /// are invalidated. They stay tracked, so that the next such read can be cached.
    /// </summary>
    public async Task TrackAfterRead(TrackingClient client, IReadOnlyCollection<BucketKey> keys, long began)
    {
        List<BucketKey> late;
        lock (_lock)
        {
            if (!_clients.Contains(client)) return;
            late = [.. keys.Where(key => !client.Keys.Contains(key) || _keys[key].Value.ConfirmedBy > began)];
        }
        await Track(client, late);
        lock (_lock)
        {
            // A key that is no longer tracked has had its invalidation.
            foreach (var tracked in late.Where(client.Keys.Contains).Select(key => _keys[key].Value))
            {
                if (tracked.Confirmed.IsCompleted) tracked.ConfirmedBy = Math.Min(tracked.ConfirmedBy, NextMoment());
                client.Send(tracked.Key, connections);
            }
        }
    }

    /// <summary>Whether a change of one of these keys would cause an invalidation.</summary>
    public bool IsTracked(IEnumerable<BucketKey> keys)
    {
        lock (_lock)
        {
            foreach (var key in keys)
            {
                _prefixes.Find(key, _found);
                if (_found.Count > 0 || _keys.ContainsKey(key)) return true;
            }
            return false;
        }
    }

    public void Invalidate(BucketKey key)
    {
        lock (_lock)
        {
            if (_keys.TryGetValue(key, out var place)) Invalidate(place, RequestId.None);
        }
    }

    public void OnChange(Interest interest, in Announcement change)
    {
        lock (_lock)
        {
            if (interest.Kind == InterestKind.Key)
            {
                if (_keys.TryGetValue(change.Key, out var place)) Invalidate(place, change.Author);
                return;
            }
            foreach (var client in _prefixes.HoldersOf(interest))
            {
                if (!client.Ignores(change.Author)) client.Send(change.Key, connections);
            }
        }
    }

    public void OnMissed()
    {
        lock (_lock)
        {
            foreach (var client in _clients)
            {
                foreach (var key in client.Keys.ToList()) Untrack(_keys[key], client);
                client.Send(key: null, connections);
            }
        }
    }

    /// <summary>As in Redis, every connection drops its whole cache, whichever database it uses.</summary>
    public void OnFlushed(IReadOnlyList<BucketName> buckets) => OnMissed();

    private static Interest InterestIn(ReadOnlyMemory<byte> prefix) => Interest.InPrefix(Interest.AnyBucket, prefix);

    private LinkedListNode<TrackedKey> Add(BucketKey key)
    {
        // A copy, because the name may be part of a large request.
        key = key with { Key = Key.Create(key.Key.Span.ToArray()) };
        _bytes += KeyBytes + key.Key.Length;
        Announcements.Register(this, Interest.In(key), isAdded: true);
        return _keys[key] = _byAge.AddLast(new TrackedKey(key));
    }

    /// <summary>A connection that ignores its own write keeps the key, because it may have cached what it wrote.</summary>
    private void Invalidate(LinkedListNode<TrackedKey> place, RequestId author)
    {
        foreach (var client in place.Value.Clients.Where(client => !client.Ignores(author)).ToList())
        {
            client.Send(place.Value.Key, connections);
            Untrack(place, client);
        }
    }

    private void Untrack(LinkedListNode<TrackedKey> place, TrackingClient client)
    {
        var tracked = place.Value;
        client.Keys.Remove(tracked.Key);
        tracked.Clients.Remove(client);
        _bytes -= ClientBytes;
        if (tracked.Clients.Count > 0) return;
        _keys.Remove(tracked.Key);
        _byAge.Remove(place);
        _bytes -= KeyBytes + tracked.Key.Key.Length;
        Announcements.Register(this, Interest.In(tracked.Key), isAdded: false);
    }

    private void ObserveWrites(TrackingClient client, bool isObserved)
    {
        if (isObserved) _authors[client.Token] = client;
        else _authors.Remove(client.Token);
        gateway.WriteObserver = _authors.Count > 0 ? OnWrite : null;
    }

    private void OnWrite(ClientProtocol.ILeaderRequest request, CancellationToken sender)
    {
        lock (_lock) _authors.GetValueOrDefault(sender)?.OnWrite(request.Request);
    }

    private sealed class TrackedKey(BucketKey key)
    {
        public BucketKey Key => key;

        public HashSet<TrackingClient> Clients { get; } = [];

        /// <summary>Completes when the key's interest is in force.</summary>
        public Task Confirmed { get; set; } = Task.CompletedTask;

        /// <summary>A moment at which the interest is known to have been in force.</summary>
        public long ConfirmedBy { get; set; } = long.MaxValue;
    }
}
