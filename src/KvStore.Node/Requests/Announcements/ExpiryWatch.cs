using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// Announces expiries while some node wants them. An expiry changes no stored state, so the primaries find it in their due
/// indexes. The first reachable one asks the key's leader whether the key is gone, and announces it. The others report it as a
/// stored state, which reaches readers only if that announcement does not. Owned by the <see cref="AnnouncementsActor"/>.
/// </summary>
internal sealed class ExpiryWatch(
    ClusterContext node, NodeAnnouncements announcements, Announcer announcer, IActorRef storage, Func<IActorRef?> coordinator,
    IActorRef self)
{
    private const int MaxAttempts = 8;

    /// <summary>In milliseconds. A scan without a result is repeated after <see cref="ScanTimeout"/>.</summary>
    private const long ScanEvery = 900, ScanTimeout = 30_000, FirstRetry = 20;

    private readonly ExpirySchedule _schedule = new();
    private readonly PriorityQueue<Check, long> _retries = new();
    private long _scanAt, _scannedUntil, _wakeAt = long.MaxValue;

    public bool IsActive => announcements.WatchesExpiries;

    private long Now => node.Clock.Now;

    private LeaderChecks<Check> Checks => field ??= new LeaderChecks<Check>(node, coordinator, self, OnChecked);

    public void OnAcknowledged(in Announcement change)
    {
        if (change.Kind == AnnouncementKind.Deleted) _schedule.OnDeleted(change.Key);
    }

    public void OnStored(in StoredVersion state)
    {
        if (IsActive && !_schedule.OnStored(state, Now)) OnOverflow();
    }

    public void OnFlushed(IReadOnlyList<BucketName> buckets) => _schedule.OnFlushed(buckets);

    public void OnTick()
    {
        _schedule.OnTick();
        Checks.OnTick();
    }

    public void OnMessage(object message)
    {
        switch (message)
        {
            case ExpiryScan.Result scan when IsActive:
                _scannedUntil = scan.Until;
                _scanAt = scan.Until - ExpirySchedule.Horizon + ScanEvery;
                if (!scan.Keys.TrueForAll(state => _schedule.OnScanned(state)) || !scan.IsComplete) OnOverflow();
                break;
            case Wake: _wakeAt = long.MaxValue; break;
            default: Checks.OnMessage(message); break;
        }
    }

    /// <summary>Starts the scan and the checks that are due, and sets the timer for the next.</summary>
    public void Continue(ITimerScheduler timers)
    {
        if (!IsActive)
        {
            if (_scanAt != 0) _schedule.Clear();
            _scanAt = 0;
            _scannedUntil = 0;
            return;
        }
        var now = Now;
        // The second condition holds after the clock was set back.
        if (_scanAt <= now || _scanAt > now + ScanTimeout)
        {
            // The periods overlap, because a write that was in flight during one scan may have preceded the interest.
            var after = _scannedUntil == 0 ? now : Math.Min(now, _scannedUntil);
            storage.Tell(new ExpiryScan(self, node.Ring.Value!, node.Self.Id, after, now + ExpirySchedule.Horizon));
            _scanAt = now + ScanTimeout;
        }
        while (Checks.HasRoom && _retries.TryPeek(out _, out var at) && at <= now) Start(_retries.Dequeue());
        while (Checks.HasRoom && _retries.Count < ExpirySchedule.MaxKeys && _schedule.TakeDue(now) is { } state)
            OnDue(state);
        var next = Math.Min(_schedule.NextAt ?? long.MaxValue, _retries.TryPeek(out _, out var retry) ? retry : long.MaxValue);
        if (next <= now || next >= _wakeAt) return;
        _wakeAt = next;
        timers.StartSingleTimer(Wake.Instance, Wake.Instance, TimeSpan.FromMilliseconds(next - now));
    }

    private void OnOverflow()
    {
        if (announcements.Filter.HasExpiries) announcer.EndAll();
    }

    private void OnDue(StoredVersion state)
    {
        if (!announcements.Filter.MayContain(state.Key) && !announcements.Events.WantsExpiry(state.Key)) return;
        if (node.Ring.Value!.Buckets.Find(state.Key.Bucket) is null) return;
        if (Checks.IsFirstPrimaryOf(state.Key)) Start(new Check(state, Attempts: 0));
        else announcer.OnStored(state.Key, state.ExpiredVersion);
    }

    private void Start(Check check)
    {
        var key = check.State.Key;
        Checks.Start(check with { Attempts = check.Attempts + 1 }, key, new Invocation("PEXPIRETIME", [key.Key.Memory]));
    }

    private void OnChecked(Check check, Reply? reply)
    {
        var state = check.State;
        var expiresAt = (reply as Reply.Integer)?.Value;
        if (expiresAt == -2)
        {
            announcer.Announce(
                new Announcement(state.Key, AnnouncementKind.Expired, state.ExpiredVersion) { ExpiredAt = state.ExpiresAt });
            announcements.Events.OnExpired(state.Key);
        }
        // The leader has not answered, or its time is behind this node's.
        else if ((expiresAt is null || expiresAt == state.ExpiresAt) && check.Attempts < MaxAttempts)
            _retries.Enqueue(check, Now + (FirstRetry << (check.Attempts - 1)));
        else if (expiresAt is null || expiresAt == state.ExpiresAt) announcer.OnStored(state.Key, version: 0);
    }

    private readonly record struct Check(StoredVersion State, int Attempts);

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }
}
