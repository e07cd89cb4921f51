using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Exchanges the members' states, and keeps track of the <em>foreign</em> members, whose history differs from this one's. Only a
/// disk that has lost synced writes causes such a fork. Owned by a <see cref="PartitionLog"/>.
/// <para>Invariant: a member is outvoted only by a majority that votes, agrees with itself, and has a complete copy.</para>
/// </summary>
internal sealed class Standings(LogMember member, LogOptions options, LogOutput output)
{
    private readonly Dictionary<NodeId, LogMessage.Standing> _latest = [];

    /// <summary>The slot that each foreign member had applied when a difference was last seen, and that time.</summary>
    private readonly Dictionary<NodeId, (ulong Slot, TimeSpan At)> _foreign = [];
    private RingEpoch _askedIn;
    private TimeSpan _pause;
    private RingEpoch? _rewindAfter;

    public TimeSpan? NextTick { get; private set; }

    /// <summary>Whether there is a foreign member, and no majority is known to agree with this one.</summary>
    public bool IsDisputed { get; private set; }

    public bool IsOutvoted { get; private set; }

    /// <summary>The members that have been found to be foreign. The log takes them, and discards what they have said.</summary>
    public Queue<NodeId> Found { get; } = new();

    /// <summary>Whether the node's messages must be ignored, except for its standing.</summary>
    public bool IsForeign(NodeId node) => _foreign.Count > 0 && _foreign.ContainsKey(node);

    /// <summary>Returns what a member with the same history has reported in this epoch, or null.</summary>
    public LogMessage.Standing? Of(NodeId node, RingEpoch epoch) =>
        _latest.TryGetValue(node, out var standing) && standing.Epoch == epoch && !IsForeign(node)
        && !member.State.Contradicts(standing.State)
            ? standing
            : null;

    /// <summary>Lets another member compare its history with this one's.</summary>
    public void Show(NodeId to, in LogView view)
    {
        if (!member.State.History.IsNone) Send(to, view, wantsReply: false, open: null);
    }

    public void OnStanding(NodeId from, LogMessage.Standing standing, in LogView view)
    {
        var own = member.State.Applied.Slot;
        var theirs = standing.State.Applied.Slot;
        // Only the member that is behind can compare the hash in the next batch.
        if (member.State.Contradicts(standing.State) || (standing.RefutedSlot == own && theirs < own))
            OnDifference(from, theirs, view);
        else if (_foreign.TryGetValue(from, out var seen) && (theirs == 0 || view.Now - seen.At > options.LongestPause))
            _foreign.Remove(from);
        if (standing.HasVote || !member.State.Abstains || IsForeign(from)) _latest[from] = standing;
        if (standing.WantsReply) Send(from, view, wantsReply: false, standing.State.Abstains ? member.Open : null);
    }

    /// <summary>Records that a member which has applied this slot has another history.</summary>
    public void OnDifference(NodeId node, ulong slot, in LogView view)
    {
        if (!IsForeign(node))
        {
            Found.Enqueue(node);
            _latest.Remove(node);
            AskAgain();
        }
        _foreign[node] = (slot, view.Now);
    }

    /// <summary>Asks the other members at the next step, if their standings are needed.</summary>
    public void AskAgain() => NextTick = null;

    /// <summary>Returns whether the ring has a rewind after the epoch. If not, it asks for one.</summary>
    public bool RequireRewind(RingEpoch after, in LogView view)
    {
        if (view.Ring.Rewinds.Epoch > after) return true;
        if (_rewindAfter != after) AskAgain();
        _rewindAfter = after;
        return false;
    }

    public void Advance(in LogView view)
    {
        if (_foreign.Count == 0 && !member.State.Abstains)
        {
            NextTick = null;
            IsDisputed = false;
            IsOutvoted = false;
            _rewindAfter = null;
            _latest.Clear();
            return;
        }
        var wasOutvoted = IsOutvoted;
        Judge(view);
        // Other partitions have seen the outbox entries of the history that is given up.
        var mayGiveUp = IsOutvoted && RequireRewind(member.State.Agenda.Epoch, view);
        if (NextTick is null || _askedIn != view.Ring.Epoch || (IsOutvoted && !wasOutvoted)) _pause = options.ResendAfter;
        else if (view.Now < NextTick) return;
        NextTick = view.Now + _pause;
        _pause = options.Doubled(_pause);
        _askedIn = view.Ring.Epoch;
        foreach (var node in view.List.AllPrimaries)
        {
            if (view.IsUnsuspected(node)) Send(node, view, wantsReply: true, open: null);
        }
        var rewinds = view.Ring.Rewinds.Epoch <= _rewindAfter;
        if (rewinds || member.State.AbstainsSince >= view.Epoch)
            output.Effects.Add(new LogEffect.EndEpoch(view.Ring.Epoch, rewinds));
        if (!mayGiveUp) return;
        member.Flush();
        output.Effects.Add(new LogEffect.KeepCheckpoint());
    }

    private void Judge(in LogView view)
    {
        foreach (var node in _foreign.Keys)
        {
            if (!view.List.IsPrimary(node) || view.Ring.IsLost(node)) _foreign.Remove(node);
        }
        var allies = 0;
        var rivals = new List<LogState>();
        var half = view.List.Primaries.Length / 2;
        foreach (var node in view.List.Primaries)
        {
            if ((node == output.Self ? member.State : _latest.GetValueOrDefault(node)?.State) is not { Abstains: false } state)
                continue;
            if (IsForeign(node)) rivals.Add(state);
            else allies++;
        }
        IsDisputed = _foreign.Count > 0 && allies <= half;
        IsOutvoted = rivals.Exists(best => best.IsComplete
            && rivals.Count(other => other.Applied.Slot <= best.Applied.Slot && !best.Contradicts(other)) > half);
    }

    private void Send(NodeId to, in LogView view, bool wantsReply, LogBatch? open)
    {
        if (to == output.Self) return;
        var refuted = _foreign.GetValueOrDefault(to).Slot;
        output.Send(to, new LogMessage.Standing(view.Epoch, member.State, open, refuted, wantsReply));
    }
}
