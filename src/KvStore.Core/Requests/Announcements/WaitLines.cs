using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// This node's copy of the lines in which the blocked commands of all nodes wait for elements. It decides only when a command
/// looks, so a wrong copy can cost order or time, but no element. One owner; not thread-safe.
/// <para>Invariants: (1) a command has one ticket for all its lines, so commands never wait for each other in a circle; (2) a new
/// ticket exceeds all that this node has seen; (3) a command that was denied a look is woken when its turn comes, and at every
/// tick until the key is seen empty; (4) a node that leaves an element for <see cref="PatienceTicks"/> is passed over.</para>
/// </summary>
/// <param name="queues">Holds and wakes this node's commands.</param>
internal sealed class WaitLines(WaitQueues queues)
{
    /// <summary>The limit on the places of this node's commands. Further commands wait without a place.</summary>
    public const int MaxPlaces = 64 * 1024;

    /// <summary>From this length on, the commands for which a key has elements take them concurrently.</summary>
    public const int Backlog = 16;

    public const int PatienceTicks = 2;

    /// <summary>Bounds the work for one length.</summary>
    private const int MaxAdmitted = 256;

    /// <summary>Equal tickets belong to commands that arrived at once. Each node then puts its own first.</summary>
    private static readonly Comparer<Member> ByTicket =
        Comparer<Member>.Create(static (a, b) => a.Ticket != b.Ticket ? a.Ticket.CompareTo(b.Ticket) : a.Node.CompareTo(b.Node));

    private readonly Dictionary<ulong, Line> _lines = [];

    /// <summary>The targets for which a look was denied in this tick, and which may have elements.</summary>
    private readonly HashSet<WaitTarget> _denied = [];
    private long _lastTicket, _ticks;
    private int _places;

    /// <summary>The changes to tell the other nodes. The owner clears the lists after each call.</summary>
    public List<(WaitPlace Place, bool IsAdded)> Published { get; } = [];

    /// <summary>The commands that have moved up to the front of a line, each with the index of its target.</summary>
    public List<(Waiter Waiter, int Index)> AtFront { get; } = [];

    /// <summary>Gives a new command its ticket. The clock orders commands whose nodes do not know of each other's yet.</summary>
    /// <param name="waiter">The command.</param>
    /// <param name="now">The time, in milliseconds since 1970 (UTC).</param>
    public void OnArrival(Waiter waiter, long now) => waiter.Ticket = _lastTicket = Math.Max(_lastTicket + 1, now * 1000);

    /// <summary>Puts a command in its lines, unless it is in them or takes nothing.</summary>
    public void Join(Waiter waiter)
    {
        if (waiter.IsInLines || waiter.Targets[0].Kind == WaitKind.Read || _places + waiter.Lines.Length > MaxPlaces) return;
        waiter.IsInLines = true;
        _places += waiter.Lines.Length;
        foreach (var (index, id) in waiter.Lines.Index())
        {
            Add(id, new Member(waiter.Ticket, NodeId.None, waiter.Demand, waiter, index));
            Published.Add((new WaitPlace(id, waiter.Ticket, waiter.Demand), true));
        }
    }

    /// <summary>Takes a command out of its lines. It keeps its ticket.</summary>
    public void Leave(Waiter waiter)
    {
        if (!waiter.IsInLines) return;
        waiter.IsInLines = false;
        _places -= waiter.Lines.Length;
        foreach (var id in waiter.Lines)
        {
            Remove(id, new Member(waiter.Ticket, NodeId.None, waiter.Demand));
            Published.Add((new WaitPlace(id, waiter.Ticket, waiter.Demand), false));
        }
    }

    public void OnPlace(PlaceChange change)
    {
        var member = new Member(change.Place.Ticket, change.Node, change.Place.Demand);
        _lastTicket = Math.Max(_lastTicket, member.Ticket);
        if (change.IsAdded) Add(change.Place.Line, member);
        else Remove(change.Place.Line, member);
    }

    public void ForgetOtherNodes()
    {
        foreach (var id in _lines.Keys.ToList()) RemoveAll(id, member => !member.Node.IsNone);
    }

    /// <summary>Whether no earlier command waits for a target.</summary>
    public bool IsFirst(Waiter waiter, int index) => LineAhead(waiter, index) is null;

    /// <summary>Like <see cref="IsFirst"/>, for a command that wants to look. If it may not, it is woken later.</summary>
    public bool RequestTurn(Waiter waiter, int index)
    {
        if (LineAhead(waiter, index) is not { } line) return true;
        line.Target = waiter.Targets[index];
        waiter.DepartedBefore = line.Departed;
        _denied.Add(waiter.Targets[index]);
        return false;
    }

    /// <summary>Notes that a target seems to have an element. Returns true if the line should have moved by now.</summary>
    public bool Suspect(Waiter waiter, int index) =>
        LineAhead(waiter, index) is not { } line || (line.ElementSeenAt ??= _ticks) + PatienceTicks <= _ticks;

    /// <summary>Decides for a command that was denied its turn, and has read the target's length since.</summary>
    public WaitTurn OnLength(Waiter waiter, int index, long length)
    {
        if (LineAhead(waiter, index) is not { } line) return length > 0 ? WaitTurn.Now : WaitTurn.Later;
        if (length == 0)
        {
            line.ElementSeenAt = null;
            _denied.Remove(waiter.Targets[index]);
            return WaitTurn.Later;
        }
        if (Suspect(waiter, index))
        {
            var stuck = line.Members.Min!.Node;
            RemoveAll(waiter.Lines[index], member => member.Node == stuck);
            return IsFirst(waiter, index) ? WaitTurn.Now : WaitTurn.Later;
        }
        // Commands that have left during the read may have taken some of the elements.
        return Share(line, waiter, length - Math.Max(0, line.Departed - waiter.DepartedBefore));
    }

    public void OnTick()
    {
        _ticks++;
        foreach (var target in _denied)
        {
            if (queues.FirstOf(target) is { } first) queues.Wake(first, WakeUp.Possible);
        }
        _denied.Clear();
    }

    /// <summary>Counts elements off along a line. If it always moved one by one, busy workers would never get out.</summary>
    private WaitTurn Share(Line line, Waiter waiter, long length)
    {
        var left = length;
        var spare = length;
        var count = 0;
        foreach (var member in line.Members)
        {
            var isAhead = member.Ticket < waiter.Ticket;
            if (left <= 0 || ++count > MaxAdmitted)
            {
                if (isAhead) return WaitTurn.Later;
                break;
            }
            left -= member.Demand;
            if (isAhead) spare = left;
            if (length >= Backlog && left >= 0 && member.Waiter is { } own && own != waiter)
                queues.Wake((own, member.Index), WakeUp.Admitted);
        }
        // The next command must not count on the same few elements.
        if (spare - waiter.Demand < Backlog) Join(waiter);
        return length >= Backlog && spare >= waiter.Demand ? WaitTurn.Now : WaitTurn.Soon;
    }

    private Line? LineAhead(Waiter waiter, int index) =>
        _lines.Count > 0 && _lines.TryGetValue(waiter.Lines[index], out var line) && line.Members.Min!.Ticket < waiter.Ticket
            ? line
            : null;

    private void Add(ulong id, Member member)
    {
        if (!_lines.TryGetValue(id, out var line)) line = _lines[id] = new Line();
        line.Members.Add(member);
    }

    private void RemoveAll(ulong id, Func<Member, bool> isGone)
    {
        foreach (var member in _lines[id].Members.Where(isGone).ToList()) Remove(id, member);
    }

    private void Remove(ulong id, Member member)
    {
        if (!_lines.TryGetValue(id, out var line) || !line.Members.Remove(member)) return;
        line.Departed += member.Demand;
        var front = line.Members.Min;
        if (front is null) _lines.Remove(id);
        else if (front.Ticket < member.Ticket) return;
        line.ElementSeenAt = null;
        if (line.Target is not { } target) return;
        if (front is { Waiter: { } next }) AtFront.Add((next, front.Index));
        // The first command of this node may have no place yet.
        if (queues.FirstOf(target) is { } first && IsFirst(first.Waiter, first.Index)) queues.Wake(first, WakeUp.Possible);
    }

    /// <summary>A command in a line. One of this node has a waiter, and no node.</summary>
    private sealed record Member(long Ticket, NodeId Node, int Demand, Waiter? Waiter = null, int Index = 0);

    private sealed class Line
    {
        /// <summary>Never empty.</summary>
        public SortedSet<Member> Members { get; } = new(ByTicket);

        /// <summary>Known once a command of this node has been denied a look.</summary>
        public WaitTarget? Target { get; set; }

        /// <summary>The total demand of the commands that have left.</summary>
        public long Departed { get; set; }

        /// <summary>The tick since which the first command has left an element.</summary>
        public long? ElementSeenAt { get; set; }
    }
}

/// <summary>When a command that is not the first of its line may take an element.</summary>
internal enum WaitTurn
{
    /// <summary>After a wake-up.</summary>
    Later,

    /// <summary>Once the commands before it have left. The key has elements for all of them.</summary>
    Soon,

    Now,
}
