using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Health;
using KvStore.Node.Membership;
using KvStore.Redis.Commands.Keys;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// /user/kv/announcements: drives the node's <see cref="Announcer"/> and its <see cref="Subscriptions"/>. The output for all
/// messages in its mailbox leaves together. It has no timer while nobody listens. Parent: the node supervisor.
/// <para>The interests of this node's readers outlive a restart. All sessions end with it, so every reader looks again.</para>
/// </summary>
internal sealed class AnnouncementsActor : UntypedActor, IWithTimers
{
    private readonly ClusterContext _node;
    private readonly NodeAnnouncements _announcements;
    private readonly Announcer _announcer;
    private readonly Subscriptions _subscriptions;
    private readonly ClientWatches _watches;
    private readonly ExpiryWatch _expiries;
    private readonly FieldExpiryWatch _fieldExpiries;
    private readonly List<SubscriptionEffect> _effects = [];
    private readonly List<(NodeId To, AnnouncementBatch Batch)> _batches = [];
    private Ring _ring;
    private AnnouncerView _view;
    private IPlaceReader? _placeReader;
    private bool _isFlushDue, _isTicking;

    public AnnouncementsActor(
        ClusterContext node, NodeAnnouncements announcements, Subscriptions subscriptions, ClientWatches watches,
        IActorRef storage, Func<IActorRef?> coordinator)
    {
        _node = node;
        _announcements = announcements;
        _subscriptions = subscriptions;
        _watches = watches;
        _ring = node.Ring.Value!;
        announcements.Filter.Clear();
        _announcer = new Announcer(node.Self.Id, announcements.Filter);
        _expiries = new ExpiryWatch(node, announcements, _announcer, storage, coordinator, Self);
        _fieldExpiries = new FieldExpiryWatch(node, announcements.Filter, _announcer, storage, coordinator, Self);
        _view = ViewOf(_ring);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        ClusterContext node, NodeAnnouncements announcements, IActorRef storage, Func<IActorRef?> coordinator)
    {
        var subscriptions = new Subscriptions(node.Self.Id, (ulong)node.Start.Number << 32);
        var watches = new ClientWatches(node, subscriptions);
        return LocalProps.Of(() => new AnnouncementsActor(node, announcements, subscriptions, watches, storage, coordinator));
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        _subscriptions.OnFailure(_effects);
        OnFlush();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        // The event may come after requests that have already used the new ring.
        if (_node.Ring.Value != _ring) OnRing(_node.Ring.Value!);
        if (message is Flush)
        {
            OnFlush();
            return;
        }
        Handle(message);
        Perform();
        if (!_isFlushDue) Self.Tell(Flush.Instance);
        _isFlushDue = true;
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case NodeAnnouncements.Acknowledged { Announcement: var change }:
                _announcer.Announce(change);
                _expiries.OnAcknowledged(change);
                break;
            case NodeAnnouncements.Stored { State: var state }:
                if (_announcements.Filter.MayContain(state.Key)) _announcer.OnStored(state.Key, state.Version);
                _expiries.OnStored(state);
                _fieldExpiries.OnStored(state);
                break;
            case AnnouncementProtocol.Announced announced:
                _subscriptions.OnBatch(announced.Content, _node.Clock.Now, _effects);
                break;
            case AnnouncementProtocol.RegisterInterests register:
                _announcer.OnRegistration(register.Content);
                Adopt(register.Content.Setting);
                break;
            case NodeAnnouncements.Change { IsAdded: true } added: _subscriptions.Add(added.Reader, added.Interest); break;
            case NodeAnnouncements.Change removed: _subscriptions.Remove(removed.Reader, removed.Interest); break;
            case NodeAnnouncements.Confirmation confirmation: _subscriptions.Confirm(confirmation.Confirmed); break;
            case NodeAnnouncements.Selection selection:
                Adopt(new EventSetting(Math.Max(_node.Clock.Now, _subscriptions.Setting.SetAt + 1), (int)selection.Classes));
                break;
            case AnnouncementProtocol.Watch watch: _watches.OnRequest(watch, Sender); break;
            case Tick:
                _announcer.OnTick();
                _subscriptions.OnTick(_view, _node.Clock.Now, _effects);
                _watches.OnTick();
                _expiries.OnTick();
                _fieldExpiries.OnTick();
                break;
            case AvailabilityChanged:
                _announcer.OnView(_view);
                _subscriptions.OnView(_view, _effects);
                break;
            default:
                _expiries.OnMessage(message);
                _fieldExpiries.OnMessage(message);
                break;
        }
    }

    private void Adopt(EventSetting setting)
    {
        _subscriptions.Adopt(setting);
        if (_subscriptions.Setting != default) _announcements.Events.Classes = (EventClasses)_subscriptions.Setting.Classes;
    }

    private void OnRing(Ring ring)
    {
        var before = _ring.Buckets;
        _ring = ring;
        _view = ViewOf(ring);
        _subscriptions.OnView(_view, _effects);
        _fieldExpiries.OnRing();
        var flushed = before.Definitions.Concat(before.Implicit)
            .Where(bucket => ring.Buckets.Find(bucket.Name)?.CreatedAt != bucket.CreatedAt)
            .Select(bucket => bucket.Name).ToList();
        if (flushed.Count == 0) return;
        _expiries.OnFlushed(flushed);
        foreach (var reader in _subscriptions.Readers.ToList()) ((IChangeReader)reader).OnFlushed(flushed);
    }

    private AnnouncerView ViewOf(Ring ring) =>
        new([.. ring.Members.Select(member => member.Id)], _node.IsReachable, _node.Peers.Health.IsSlow);

    private void OnFlush()
    {
        _isFlushDue = false;
        _expiries.Continue(Timers);
        _fieldExpiries.Continue(Timers);
        ReportPlaces();
        _announcer.Flush(_batches);
        foreach (var (to, batch) in _batches) Send(to, new AnnouncementProtocol.Announced(batch));
        _batches.Clear();
        _subscriptions.Flush(_view, _effects);
        Perform();
        _watches.Flush();
        var needsTicks = !_announcer.IsIdle || !_subscriptions.IsIdle || _expiries.IsActive;
        if (needsTicks && !_isTicking) Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Subscriptions.TickInterval);
        else if (!needsTicks && _isTicking) Timers.Cancel(Tick.Instance);
        _isTicking = needsTicks;
    }

    private void ReportPlaces()
    {
        var reader = _announcements.PlaceReader;
        if (reader != _placeReader) reader?.OnPlaces(_announcer.Places, replacesAll: true);
        else if (_announcer.PlaceChanges.Count > 0) reader?.OnPlaces(_announcer.PlaceChanges, replacesAll: false);
        _placeReader = reader;
        _announcer.PlaceChanges.Clear();
    }

    private void Perform()
    {
        foreach (var effect in _effects)
        {
            switch (effect)
            {
                case SubscriptionEffect.Send send:
                    Send(send.To, new AnnouncementProtocol.RegisterInterests(send.Registration));
                    break;
                case SubscriptionEffect.Deliver deliver:
                    ((IChangeReader)deliver.Reader).OnChange(deliver.Interest, deliver.Announcement);
                    break;
                case SubscriptionEffect.LookAgain again: ((IChangeReader)again.Reader).OnMissed(); break;
                case SubscriptionEffect.Confirmed confirmed: ((Action)confirmed.Token)(); break;
                default: throw new UnreachableException();
            }
        }
        _effects.Clear();
    }

    private void Send(NodeId to, IWireMessage message) =>
        (to == _node.Self.Id ? Self : _node.Peers.Link(to)).Tell(message, ActorRefs.NoSender);

    private sealed class Flush : ILocalMessage
    {
        public static readonly Flush Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
