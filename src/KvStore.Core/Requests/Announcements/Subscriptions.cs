using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// The receiving side of announcements: it keeps the interests of this node's readers, registers them with the
/// <see cref="Announcer"/> of every member, and delivers what those send. One owner; not thread-safe.
/// <para>Invariants: (1) once an interest is confirmed, its reader is told of each later change, or is told to look again after
/// that change; (2) readers look again when a session is lost, and once more when its successor is in force; (3) a confirmation
/// waits for no node that is unreachable or silent; (4) without interests and a setting, it sends nothing.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="lastSession">Exceeds the session numbers of this node's earlier processes.</param>
internal sealed class Subscriptions(NodeId self, ulong lastSession)
{
    /// <summary>The number of ticks without a confirmation after which a session is lost.</summary>
    public const int SilentTicks = 4, SilentTicksIfSlow = 2;

    /// <summary>The interval of the ticks of both sides.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly InterestIndex<object> _interests = new();
    private readonly Dictionary<NodeId, AnnouncerSession> _sessions = [];
    private readonly List<(Interest Interest, object Holder)> _found = [];
    private readonly RecentVersions _announced = new();

    /// <summary>The pending confirmations. One without a token makes the readers look again.</summary>
    private readonly Queue<(long Ticket, object? Token)> _unconfirmed = new();

    /// <summary>Expiries that this node's clock has not reached, so that a read here may still return the value.</summary>
    private readonly PriorityQueue<BucketKey, long> _early = new();
    private ulong _lastSession = lastSession;
    private long _ticket;
    private bool _isOpen;

    public EventSetting Setting { get; private set; }

    /// <summary>Whether it needs no ticks.</summary>
    public bool IsIdle => !_isOpen && !IsNeeded;

    public IEnumerable<object> Readers => _interests.Holders;

    private bool IsNeeded => _interests.Count > 0 || _unconfirmed.Count > 0 || Setting != default;

    public void Add(object reader, Interest interest)
    {
        if (_interests.Add(interest, reader)) Change(new InterestChange(interest, IsAdded: true));
    }

    public void Remove(object reader, Interest interest)
    {
        if (_interests.Remove(interest, reader)) Change(new InterestChange(interest, IsAdded: false));
    }

    /// <summary>
    /// Requests a <see cref="SubscriptionEffect.Confirmed"/>. By then the interests and the setting are in force, and the changes
    /// that were acknowledged before this call have been delivered.
    /// </summary>
    public void Confirm(object token) => _unconfirmed.Enqueue((++_ticket, token));

    /// <summary>Adopts a setting if it is later than the present one, and passes it on to all members.</summary>
    public void Adopt(EventSetting setting)
    {
        if (setting.IsAfter(Setting))
        {
            Setting = setting;
            _ticket++;
        }
    }

    /// <param name="batch">The message.</param>
    /// <param name="now">This node's time, in milliseconds since 1970 (UTC).</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnBatch(AnnouncementBatch batch, long now, List<SubscriptionEffect> effects)
    {
        if (!_sessions.TryGetValue(batch.From, out var session) || session.Id != batch.Session) return;
        if (!session.OnBatch(batch))
        {
            Lose([batch.From], effects);
            return;
        }
        foreach (var item in batch.Items)
        {
            if (item.Kind == AnnouncementKind.Stored && _announced.Contains(item.Key, item.Version)) continue;
            if (item.Kind != AnnouncementKind.Stored && item.Version != 0) _announced.Add(item.Key, item.Version);
            if (item.ExpiredAt > now) _early.Enqueue(item.Key, item.ExpiredAt);
            Deliver(item, effects);
        }
        if (session.IsAwaited || session.Ticket < 0) return;
        // Interests that were confirmed without this session may not have reached it yet, so the readers wait for one more round.
        session.IsAwaited = true;
        _unconfirmed.Enqueue((++_ticket, null));
    }

    /// <summary>Ends the sessions with nodes that have left or are unreachable, and begins the missing ones.</summary>
    public void OnView(AnnouncerView view, List<SubscriptionEffect> effects)
    {
        if (!_isOpen) return;
        Lose([.. _sessions.Keys.Where(node => !view.IsReachable(node) || !view.Members.Contains(node))], effects);
        Begin(view, isAwaited: false);
    }

    public void OnTick(AnnouncerView view, long now, List<SubscriptionEffect> effects)
    {
        _announced.OnTick();
        while (_early.TryPeek(out _, out var at) && (at <= now || !IsNeeded))
            Deliver(new Announcement(_early.Dequeue(), AnnouncementKind.Stored, Version: 0), effects);
        if (!IsNeeded)
        {
            _isOpen = false;
            _sessions.Clear();
        }
        foreach (var session in _sessions.Values) session.OnTick();
        Lose([.. _sessions.Keys.Where(IsSilent)], effects);
        OnView(view, effects);

        bool IsSilent(NodeId node) => _sessions[node].SilentTicks >= (view.IsSlow(node) ? SilentTicksIfSlow : SilentTicks);
    }

    /// <summary>Gives up all sessions, because the driver has failed and may have dropped effects.</summary>
    public void OnFailure(List<SubscriptionEffect> effects) => Lose([.. _sessions.Keys], effects);

    /// <summary>Produces the registrations and confirmations that are due.</summary>
    public void Flush(AnnouncerView view, List<SubscriptionEffect> effects)
    {
        if (!_isOpen && IsNeeded)
        {
            _isOpen = true;
            Begin(view, isAwaited: true);
        }
        var confirmed = _ticket;
        foreach (var (node, session) in _sessions)
        {
            if (session.Next(self, _ticket, Setting) is { } next) effects.Add(new SubscriptionEffect.Send(node, next));
            if (session.IsAwaited) confirmed = Math.Min(confirmed, session.Ticket);
        }
        while (_unconfirmed.TryPeek(out var first) && first.Ticket <= confirmed)
        {
            if (_unconfirmed.Dequeue().Token is { } token) effects.Add(new SubscriptionEffect.Confirmed(token));
            else LookAgain(effects);
        }
    }

    private void Change(InterestChange change)
    {
        foreach (var session in _sessions.Values) session.Change(change);
    }

    private void Begin(AnnouncerView view, bool isAwaited)
    {
        foreach (var node in view.Members)
        {
            if (!_sessions.ContainsKey(node) && view.IsReachable(node))
                _sessions[node] = new AnnouncerSession(++_lastSession, _interests.Interests) { IsAwaited = isAwaited };
        }
    }

    private void Lose(List<NodeId> nodes, List<SubscriptionEffect> effects)
    {
        if (nodes.Exists(node => _sessions[node].IsAwaited)) LookAgain(effects);
        foreach (var node in nodes) _sessions.Remove(node);
    }

    private void LookAgain(List<SubscriptionEffect> effects) =>
        effects.AddRange(Readers.Select(reader => new SubscriptionEffect.LookAgain(reader)));

    private void Deliver(in Announcement announcement, List<SubscriptionEffect> effects)
    {
        _interests.Find(announcement.Key, _found);
        foreach (var (interest, reader) in _found) effects.Add(new SubscriptionEffect.Deliver(reader, interest, announcement));
    }
}

/// <summary>What <see cref="Subscriptions"/> asks its driver to do, in order.</summary>
internal abstract record SubscriptionEffect
{
    private SubscriptionEffect()
    {
    }

    public sealed record Send(NodeId To, Registration Registration) : SubscriptionEffect;

    /// <summary>Tell a reader of a change that one of its interests selects.</summary>
    public sealed record Deliver(object Reader, Interest Interest, Announcement Announcement) : SubscriptionEffect;

    /// <summary>Tell a reader that any of its keys may have changed without an announcement.</summary>
    public sealed record LookAgain(object Reader) : SubscriptionEffect;

    /// <summary>Completes a call of <see cref="Subscriptions.Confirm"/>.</summary>
    public sealed record Confirmed(object Token) : SubscriptionEffect;
}

/// <summary>The ring's members, as this node sees them.</summary>
internal readonly record struct AnnouncerView(
    IReadOnlyList<NodeId> Members, Func<NodeId, bool> IsReachable, Func<NodeId, bool> IsSlow);
