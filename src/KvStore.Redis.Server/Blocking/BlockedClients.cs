using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Node.Announcements;
using KvStore.Ports;
using KvStore.Ports.Runtime;

namespace KvStore.Redis.Server.Blocking;

/// <summary>
/// Connects the node's <see cref="WaitQueues"/> and <see cref="WaitLines"/> with its announcements and a timer. Thread-safe.
/// </summary>
internal sealed class BlockedClients : IChangeReader, IPlaceReader
{
    /// <summary>How long a first look waits for the earlier commands to take their elements.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly WaitQueues _queues = new();
    private readonly WaitLines _lines;
    private readonly KeyValueGateway _gateway;
    private bool _isTicking;

    public BlockedClients(KeyValueGateway gateway)
    {
        _gateway = gateway;
        _lines = new WaitLines(_queues);
        Announcements.PlaceReader = this;
    }

    private NodeAnnouncements Announcements => _gateway.Announcements;

    public bool TryAdd(BlockedClient client)
    {
        var now = _gateway.Now;
        lock (_lock)
        {
            _lines.OnArrival(client, now);
            var isAdded = _queues.TryAdd(client);
            Perform();
            if (_isTicking || !isAdded) return isAdded;
            _isTicking = true;
        }
        _ = Tick();
        return true;
    }

    /// <summary>Ends a look that has found nothing. The client then has a place in its lines.</summary>
    public void OnNothingFound(BlockedClient client)
    {
        lock (_lock)
        {
            WaitQueues.OnNothingFound(client);
            _lines.Join(client);
            Perform();
        }
    }

    /// <inheritdoc cref="WaitLines.RequestTurn"/>
    public bool RequestTurn(BlockedClient client, int index)
    {
        lock (_lock) return _lines.RequestTurn(client, index);
    }

    /// <inheritdoc cref="WaitLines.Suspect"/>
    public bool Suspect(BlockedClient client, int index)
    {
        lock (_lock) return _lines.Suspect(client, index);
    }

    /// <inheritdoc cref="WaitLines.OnLength"/>
    public WaitTurn OnLength(BlockedClient client, int index, long length)
    {
        lock (_lock)
        {
            var turn = _lines.OnLength(client, index, length);
            Perform();
            return turn;
        }
    }

    /// <summary>Waits briefly until a client is the first of a line, and returns whether it is.</summary>
    public async Task<bool> AwaitTurn(BlockedClient client, int index)
    {
        var signal = new WakeSignal(_gateway.Queue);
        lock (_lock)
        {
            if (_lines.IsFirst(client, index)) return true;
            client.AwaitedTurn = (client.Targets[index], signal);
        }
        using var timer = _gateway.Time.CreateTimer(_ => signal.Set());
        timer.Change(TurnTimeout, Timeout.InfiniteTimeSpan);
        await signal.Wait();
        return RequestTurn(client, index);
    }

    /// <inheritdoc cref="WaitQueues.BeginLook"/>
    public bool BeginLook(BlockedClient client)
    {
        lock (_lock) return WaitQueues.BeginLook(client);
    }

    /// <inheritdoc cref="WaitQueues.OnStalled"/>
    public void OnStalled(BlockedClient client)
    {
        lock (_lock)
        {
            _lines.Leave(client);
            _queues.OnStalled(client);
            Perform();
        }
    }

    public void Remove(BlockedClient client)
    {
        lock (_lock)
        {
            _queues.Remove(client);
            _lines.Leave(client);
            Perform();
        }
    }

    public void OnChange(Interest interest, in Announcement change)
    {
        lock (_lock)
        {
            _queues.OnChange(change.Key, change.Kind);
            Perform();
        }
    }

    public void OnPlaces(IEnumerable<PlaceChange> changes, bool replacesAll)
    {
        lock (_lock)
        {
            if (replacesAll) _lines.ForgetOtherNodes();
            foreach (var change in changes) _lines.OnPlace(change);
            Perform();
        }
    }

    public void OnMissed()
    {
        lock (_lock)
        {
            _queues.OnMissed();
            Perform();
        }
    }

    public void OnFlushed(IReadOnlyList<BucketName> buckets) => OnMissed();

    private async Task Tick()
    {
        while (true)
        {
            await _gateway.Time.Delay(WaitQueues.TickInterval);
            lock (_lock)
            {
                _queues.OnTick();
                _lines.OnTick();
                Perform();
                if (!(_isTicking = !_queues.IsEmpty)) return;
            }
        }
    }

    private void OnRegistered(BucketKey[] keys)
    {
        lock (_lock)
        {
            foreach (var key in keys) _queues.OnRegistered(key);
            Perform();
        }
    }

    private void Perform()
    {
        foreach (var client in _queues.Woken) ((BlockedClient)client).Signal.Set();
        _queues.Woken.Clear();
        if (_queues.Registrations.Count > 0) Register();
        foreach (var (place, isAdded) in _lines.Published) Announcements.Register(this, place.ToInterest(), isAdded);
        _lines.Published.Clear();
        foreach (var (client, index) in _lines.AtFront)
        {
            if (((BlockedClient)client).AwaitedTurn is { } turn && turn.Target == client.Targets[index]) turn.Signal.Set();
        }
        _lines.AtFront.Clear();
    }

    private void Register()
    {
        foreach (var (key, isAdded) in _queues.Registrations) Announcements.Register(this, Interest.In(key), isAdded);
        BucketKey[] added = [.. _queues.Registrations.Where(change => change.IsAdded).Select(change => change.Key)];
        _queues.Registrations.Clear();
        if (added.Length > 0) Announcements.Confirm(() => OnRegistered(added));
    }
}

/// <summary>A blocked command, with the signal that resumes it.</summary>
internal sealed class BlockedClient(IReadOnlyList<WaitTarget> targets, WakeSignal signal) : Waiter(targets)
{
    public WakeSignal Signal => signal;

    /// <summary>The turn that its first look has last waited for.</summary>
    public (WaitTarget Target, WakeSignal Signal)? AwaitedTurn { get; set; }
}
