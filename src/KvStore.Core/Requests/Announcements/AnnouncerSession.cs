using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// This node's session with one <see cref="Announcer"/>. Owned by <see cref="Subscriptions"/>.
/// <para>Invariant: at most one registration is unconfirmed. Changes that arrive meanwhile leave together.</para>
/// </summary>
/// <param name="id">The session's number.</param>
/// <param name="interests">All present interests, which are registered first.</param>
internal sealed class AnnouncerSession(ulong id, IEnumerable<Interest> interests)
{
    private readonly Queue<InterestChange> _unsent = new(interests.Select(interest => new InterestChange(interest, true)));
    private ulong _sent, _confirmed, _received;
    private long _sentTicket = -1;
    private bool _isHeartbeatDue;

    public ulong Id => id;

    /// <summary>Whether confirmations wait for this session. One that replaces a lost session must catch up first.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>The latest ticket before which all changes of interests are in force; -1 if there is none.</summary>
    public long Ticket { get; private set; } = -1;

    /// <summary>The number of ticks for which a registration has been unconfirmed.</summary>
    public int SilentTicks { get; private set; }

    public void Change(InterestChange change) => _unsent.Enqueue(change);

    public void OnTick()
    {
        if (_confirmed < _sent) SilentTicks++;
        else _isHeartbeatDue = true;
    }

    /// <summary>Returns false if a message was lost, or the announcer has ended the session.</summary>
    public bool OnBatch(AnnouncementBatch batch)
    {
        if (batch.Sequence != ++_received) return false;
        if (batch.Confirmed == _sent)
        {
            _confirmed = _sent;
            Ticket = _sentTicket;
            SilentTicks = 0;
        }
        return true;
    }

    /// <summary>Returns the registration to send now, or null.</summary>
    public Registration? Next(NodeId self, long ticket, EventSetting setting)
    {
        if (_confirmed < _sent || (_unsent.Count == 0 && _sentTicket == ticket && !_isHeartbeatDue)) return null;
        var changes = ImmutableArray.CreateBuilder<InterestChange>(0);
        for (var bytes = 0; bytes <= Registration.MaxBytes && _unsent.TryDequeue(out var change);)
        {
            changes.Add(change);
            bytes += Registration.ItemBytes + change.Interest.Name.Length;
        }
        if (_unsent.Count == 0) _sentTicket = ticket;
        _isHeartbeatDue = false;
        return new Registration(self, id, ++_sent, changes.DrainToImmutable(), setting);
    }
}
