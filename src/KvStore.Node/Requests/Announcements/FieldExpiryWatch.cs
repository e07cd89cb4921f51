using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Node.Membership;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// Announces the expiry of a hash's fields while some reader wants expiries. Each primary learns of the hashes from its stores,
/// and from a scan for each new interest. When a field is due, it counts the fields at the leader. The first reachable primary
/// announces a lower count, and the others report it as a stored state. Owned by the <see cref="AnnouncementsActor"/>.
/// </summary>
internal sealed class FieldExpiryWatch(
    ClusterContext node, InterestFilter filter, Announcer announcer, IActorRef storage, Func<IActorRef?> coordinator,
    IActorRef self)
{
    /// <summary>How far a leader's time may be behind this node's, in milliseconds.</summary>
    private const long MaxLag = 2000;

    /// <summary>In milliseconds. A scan that has returned no page for <see cref="ScanTimeout"/> starts again.</summary>
    private const long RetryAfter = 500, ScanTimeout = 30_000;

    private readonly FieldExpirySchedule _schedule = new();

    /// <summary>Keys have their own scans, so that they do not wait for a long prefix.</summary>
    private readonly ScanQueue[] _scans = [new(InterestKind.Key), new(InterestKind.Prefix)];

    private bool _isActive;
    private long _wakeAt = long.MaxValue;

    private long Now => node.Clock.Now;

    private LeaderChecks<ExpiringHash> Checks => field ??= new LeaderChecks<ExpiringHash>(node, coordinator, self, OnCounted);

    public void OnStored(in StoredVersion state)
    {
        if (_isActive && (state.Fields is null || announcer.IsWanted(state.Key))) _schedule.OnStored(state, Now);
    }

    /// <summary>A partition that moves here brings hashes without stores.</summary>
    public void OnRing()
    {
        if (_isActive) Scan(announcer.Interests, Now - MaxLag);
    }

    public void OnTick()
    {
        _schedule.OnTick();
        Checks.OnTick();
        foreach (var queue in _scans)
        {
            if (queue.Running is not { } lost || Math.Abs(Now - queue.SentAt) <= ScanTimeout) continue;
            queue.Running = null;
            queue.Add(announcer.Interests, lost.After);
        }
    }

    public void OnMessage(object message)
    {
        switch (message)
        {
            case FieldExpiryScan.Page page when Array.Find(_scans, queue => queue.Running == page.Scan) is { } queue:
                page.Found.ForEach(_schedule.OnFound);
                Send(queue, page.IsLast ? null : page.Scan);
                break;
            case Wake: _wakeAt = long.MaxValue; break;
            default: Checks.OnMessage(message); break;
        }
    }

    /// <summary>Starts the scans and the counts that are due, and sets the timer for the next.</summary>
    public void Continue(ITimerScheduler timers)
    {
        FollowInterests();
        if (!_isActive) return;
        var now = Now;
        if (_schedule.CompleteUntil <= now)
        {
            Scan(announcer.Interests, _schedule.CompleteUntil - MaxLag);
            _schedule.CompleteUntil = long.MaxValue;
        }
        foreach (var queue in _scans)
        {
            if (queue.Running is null && queue.Take() is ({ Count: > 0 } interests, var after))
                Send(queue, new FieldExpiryScan(self, node.Ring.Value!, node.Self.Id, interests, after));
        }
        while (Checks.HasRoom && _schedule.TakeDue(now) is { } hash)
        {
            if (announcer.IsWanted(hash.Key)) Count(hash);
        }

        // The actor's ticks cover the later times.
        var next = _schedule.NextAt;
        if (next <= now || next >= Math.Min(_wakeAt, now + MaxLag)) return;
        _wakeAt = next;
        timers.StartSingleTimer(Wake.Instance, Wake.Instance, TimeSpan.FromMilliseconds(next - now));
    }

    private void FollowInterests()
    {
        if (filter.HasExpiries) Scan(_isActive ? announcer.NewInterests : announcer.Interests, Now - MaxLag);
        else if (_isActive)
        {
            _schedule.Clear();
            Array.ForEach(_scans, static queue => queue.Clear());
        }
        _isActive = filter.HasExpiries;
        announcer.NewInterests.Clear();
    }

    private void Scan(IEnumerable<Interest> interests, long after)
    {
        foreach (var queue in _scans) queue.Add(interests, after);
    }

    private void Send(ScanQueue queue, FieldExpiryScan? scan)
    {
        queue.Running = scan;
        queue.SentAt = Now;
        if (scan is not null) storage.Tell(scan);
    }

    private void Count(ExpiringHash hash)
    {
        var name = hash.Key.Key.Memory;
        Invocation[] reads = [new("HLEN", [name]), FieldExpiryCommands.NextExpiryOf(name)];
        Checks.Start(hash, hash.Key, Transaction.Of([], reads));
    }

    private void OnCounted(ExpiringHash hash, Reply? reply)
    {
        if (reply is not Reply.List { Items: var replies })
        {
            _schedule.OnFound(hash with { Fields = hash.Fields with { NextAt = Now + RetryAfter } });
            return;
        }

        // After an error, a write has given the key another type, and has been announced.
        if (replies is not [Reply.Integer count, Reply.Integer timeToNext]) return;
        if (_schedule.OnCounted(hash, count.Value, timeToNext.Value, Now) is not { } version) return;
        if (Checks.IsFirstPrimaryOf(hash.Key)) announcer.Announce(new Announcement(hash.Key, AnnouncementKind.Written, version));
        else announcer.OnStored(hash.Key, version);
    }

    /// <summary>The running scan for one kind of interest, and the interests that wait for the next.</summary>
    private sealed class ScanQueue(InterestKind kind)
    {
        private readonly HashSet<Interest> _waiting = [];
        private long _after = long.MaxValue;

        public FieldExpiryScan? Running { get; set; }

        public long SentAt { get; set; }

        public void Add(IEnumerable<Interest> interests, long after)
        {
            _waiting.UnionWith(interests.Where(interest => interest.Kind == kind));
            if (_waiting.Count > 0) _after = Math.Min(_after, after);
        }

        public (List<Interest> Interests, long After) Take()
        {
            var taken = (_waiting.ToList(), _after);
            _waiting.Clear();
            _after = long.MaxValue;
            return taken;
        }

        public void Clear()
        {
            Take();
            Running = null;
        }
    }

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
