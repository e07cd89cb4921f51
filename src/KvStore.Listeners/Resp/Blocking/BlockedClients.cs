using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Listeners.Runtime;
using KvStore.Node.Announcements;

namespace KvStore.Listeners.Resp.Blocking;

/// <summary>Connects the node's <see cref="WaitQueues"/> with its announcements and a timer. Thread-safe.</summary>
internal sealed class BlockedClients(NodeAnnouncements announcements, TimeProvider time) : IChangeReader
{
    private readonly Lock _lock = new();
    private readonly WaitQueues _queues = new();
    private bool _isTicking;

    public bool TryAdd(BlockedClient client)
    {
        lock (_lock)
        {
            var isAdded = _queues.TryAdd(client);
            Perform();
            if (_isTicking || !isAdded) return isAdded;
            _isTicking = true;
        }
        _ = Tick();
        return true;
    }

    /// <summary>Ends a look that has found nothing.</summary>
    public void OnNothingFound(BlockedClient client)
    {
        lock (_lock) WaitQueues.OnNothingFound(client);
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
            _queues.OnStalled(client);
            Perform();
        }
    }

    public void Remove(BlockedClient client)
    {
        lock (_lock)
        {
            _queues.Remove(client);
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
            await time.Delay(WaitQueues.TickInterval);
            lock (_lock)
            {
                _queues.OnTick();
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
    }

    private void Register()
    {
        foreach (var (key, isAdded) in _queues.Registrations) announcements.Register(this, Interest.In(key), isAdded);
        BucketKey[] added = [.. _queues.Registrations.Where(change => change.IsAdded).Select(change => change.Key)];
        _queues.Registrations.Clear();
        if (added.Length > 0) announcements.Confirm(() => OnRegistered(added));
    }
}

/// <summary>A blocked command, with the signal that resumes it.</summary>
internal sealed class BlockedClient(IReadOnlyList<WaitTarget> targets, WakeSignal signal) : Waiter(targets)
{
    public WakeSignal Signal => signal;
}
