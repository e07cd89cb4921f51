using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// The sending side of announcements: it keeps the interests that the nodes have registered here, and tells them of the changes
/// that this node acknowledges or stores. One owner; not thread-safe.
/// <para>Invariants: (1) every change that is reported after a registration was confirmed is sent, or the session ends; (2) a
/// confirmation follows the announcements of all changes that were acknowledged before it; (3) a stored state is held back for
/// a full tick, so that its leader's announcement normally arrives first.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="filter">An empty filter, which this object keeps equal to its interests.</param>
internal sealed class Announcer(NodeId self, InterestFilter filter)
{
    /// <summary>The number of ticks without a registration after which a session ends.</summary>
    public const int SessionTicks = 20;

    /// <summary>The same for a session with places, which hold up the commands of other nodes.</summary>
    public const int SessionTicksWithPlaces = Subscriptions.SilentTicks + 1;

    /// <summary>The number of stored states that are held back. Further ones are sent immediately.</summary>
    private const int MaxHeld = 64 * 1024;

    private readonly InterestIndex<Session> _interests = new();
    private readonly Dictionary<NodeId, Session> _sessions = [];
    private readonly List<(Interest Interest, Session Holder)> _found = [];
    private readonly List<(NodeId To, AnnouncementBatch Batch)> _ready = [];
    private Dictionary<BucketKey, ulong> _storedNewer = [], _storedOlder = [];
    private long _announced;

    /// <summary>Whether it needs no ticks.</summary>
    public bool IsIdle => _sessions.Count == 0;

    /// <summary>The places of the other nodes' blocked commands. They end with their session.</summary>
    public IEnumerable<PlaceChange> Places =>
        _sessions.Values.SelectMany(session => session.Places.Select(place => new PlaceChange(session.Node, place, true)));

    /// <summary>The changes of <see cref="Places"/>. The owner clears the list.</summary>
    public List<PlaceChange> PlaceChanges { get; } = [];

    public IEnumerable<Interest> Interests => _interests.Interests;

    /// <summary>The interests that have got their first holder. The owner clears the list.</summary>
    public List<Interest> NewInterests { get; } = [];

    /// <summary>Whether an interest selects a key.</summary>
    public bool IsWanted(BucketKey key)
    {
        _interests.Find(key, _found);
        return _found.Count > 0;
    }

    public void OnRegistration(Registration registration)
    {
        var session = _sessions.GetValueOrDefault(registration.From);
        if (registration.Session < session?.Id) return;
        if (session is not null && (session.Id != registration.Session || session.Confirmed + 1 != registration.Sequence))
        {
            End(session);
            session = null;
        }
        if (session is null && registration.Sequence != 1)
        {
            _ready.Add((registration.From, Refusal(registration.Session)));
            return;
        }
        session ??= _sessions[registration.From] = new Session(registration.From, registration.Session);
        foreach (var (interest, isAdded) in registration.Changes)
        {
            if (WaitPlace.Of(interest) is { } place) ChangePlace(session, place, isAdded);
            else ChangeInterest(session, interest, isAdded);
        }
        session.Confirmed = registration.Sequence;
        session.OwesReply = true;
        session.SilentTicks = 0;
    }

    /// <summary>Announces an acknowledged change or an expiry.</summary>
    public void Announce(in Announcement announcement)
    {
        Release(_storedNewer, announcement);
        Release(_storedOlder, announcement);
        Send(announcement);
    }

    /// <summary>Reports a state that a local replica has stored. It replaces the key's earlier state of the same tick.</summary>
    public void OnStored(BucketKey key, ulong version)
    {
        if (_storedNewer.Count < MaxHeld) _storedNewer[key] = version;
        else Send(new Announcement(key, AnnouncementKind.Stored, version));
    }

    /// <summary>Ends all sessions, because changes may have gone unreported. Their readers then look again.</summary>
    public void EndAll()
    {
        foreach (var session in _sessions.Values.ToList())
        {
            End(session);
            _ready.Add((session.Node, Refusal(session.Id)));
        }
    }

    /// <summary>Ends the sessions in which unreachable nodes hold places.</summary>
    public void OnView(AnnouncerView view)
    {
        foreach (var session in _sessions.Values.Where(held => held.Places.Count > 0 && !view.IsReachable(held.Node)).ToList())
            End(session);
    }

    public void OnTick()
    {
        foreach (var (key, version) in _storedOlder) Send(new Announcement(key, AnnouncementKind.Stored, version));
        _storedOlder = _storedNewer;
        _storedNewer = [];
        foreach (var session in _sessions.Values.Where(open => ++open.SilentTicks >= open.MaxSilentTicks).ToList()) End(session);
        if (IsIdle) _storedOlder.Clear();
    }

    /// <summary>Adds the messages that are due to a list.</summary>
    public void Flush(List<(NodeId To, AnnouncementBatch Batch)> messages)
    {
        foreach (var session in _sessions.Values)
        {
            if (session.OwesReply || session.Items.Count > 0) Seal(session);
        }
        messages.AddRange(_ready);
        _ready.Clear();
    }

    private static void Release(Dictionary<BucketKey, ulong> held, in Announcement announcement)
    {
        if (held.TryGetValue(announcement.Key, out var version) && version == announcement.Version) held.Remove(announcement.Key);
    }

    private void ChangeInterest(Session session, Interest interest, bool isAdded)
    {
        var isFirstOrLast = isAdded ? _interests.Add(interest, session) : _interests.Remove(interest, session);
        if (!isFirstOrLast) return;
        filter.Change(interest, isAdded ? 1 : -1);
        if (isAdded) NewInterests.Add(interest);
    }

    private void ChangePlace(Session session, WaitPlace place, bool isAdded)
    {
        if (session.Node != self && (isAdded ? session.Places.Add(place) : session.Places.Remove(place)))
            PlaceChanges.Add(new PlaceChange(session.Node, place, isAdded));
    }

    private void Send(in Announcement announcement)
    {
        _announced++;
        _interests.Find(announcement.Key, _found);
        foreach (var (_, session) in _found)
        {
            if (session.LastAnnounced == _announced) continue;
            session.LastAnnounced = _announced;
            session.Items.Add(announcement);
            if ((session.Bytes += Registration.ItemBytes + announcement.Key.Key.Length) > Registration.MaxBytes) Seal(session);
        }
    }

    private void Seal(Session session)
    {
        _ready.Add((
            session.Node,
            new AnnouncementBatch(self, session.Id, ++session.Sent, session.Confirmed, session.Items.DrainToImmutable())));
        session.Bytes = 0;
        session.OwesReply = false;
    }

    private AnnouncementBatch Refusal(ulong session) => new(self, session, Sequence: 0, Confirmed: 0, []);

    private void End(Session session)
    {
        _sessions.Remove(session.Node);
        foreach (var place in session.Places) PlaceChanges.Add(new PlaceChange(session.Node, place, IsAdded: false));
        foreach (var interest in _interests.RemoveAll(session)) filter.Change(interest, -1);
    }

    private sealed class Session(NodeId node, ulong id)
    {
        public NodeId Node => node;

        public ulong Id => id;

        public ImmutableArray<Announcement>.Builder Items { get; } = ImmutableArray.CreateBuilder<Announcement>(0);

        public HashSet<WaitPlace> Places { get; } = [];

        public int MaxSilentTicks => Places.Count > 0 ? SessionTicksWithPlaces : SessionTicks;

        public int Bytes { get; set; }

        public ulong Confirmed { get; set; }

        public ulong Sent { get; set; }

        public bool OwesReply { get; set; }

        public int SilentTicks { get; set; }

        /// <summary>Prevents a second copy of an announcement that several of its interests select.</summary>
        public long LastAnnounced { get; set; }
    }
}
