using System.Collections.Immutable;
using System.Numerics;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>One message of a leader that is repeated until a majority has voted for it.</summary>
internal sealed class LogRound(LogMessage message, ImmutableArray<NodeId> members, Electorate electorate, TimeSpan pause)
{
    /// <summary>One bit for each member, of which there are at most twice <see cref="Placement.Ring.MaxReplicas"/>.</summary>
    private ulong _votes;
    private TimeSpan _pause = pause;

    public LogMessage Message => message;

    public TimeSpan NextTick { get; private set; }

    public bool HasMajority { get; private set; }

    /// <summary>Counts a vote, and returns whether there is a majority.</summary>
    public bool Vote(NodeId voter)
    {
        var index = members.AsSpan().IndexOf(voter);
        if (index >= 0) _votes |= 1UL << index;
        return HasMajority = electorate.IsMajority(members, _votes);
    }

    /// <summary>
    /// Sends the message to the members that have not voted, including those that only learn. A confirmation teaches them
    /// nothing, so it first goes only to a majority.
    /// </summary>
    public void Send(in LogView view, LogOptions options, LogOutput output)
    {
        var mayHedge = NextTick == TimeSpan.Zero && message is LogMessage.Confirm && options.HedgeAfter < _pause;
        var nearest = mayHedge || !view.Distances.IsEmpty ? NearestMajority(view, output.Self) : 0;
        var repliesAt = view.Now + view.Distances.AllowanceFor(members, nearest);
        var isHedged = mayHedge && nearest != 0;
        var asked = isHedged ? nearest : ~_votes;
        for (var i = 0; i < members.Length; i++)
        {
            if ((asked & (1UL << i)) != 0 && (isHedged || view.IsUnsuspected(members[i]))) output.Send(members[i], message);
        }
        if (isHedged) NextTick = repliesAt + options.HedgeAfter;
        else
        {
            NextTick = repliesAt + _pause;
            _pause = options.Doubled(_pause);
        }
    }

    /// <summary>Returns this member and the nearest healthy ones that make a majority, or 0 if there are too few.</summary>
    private ulong NearestMajority(in LogView view, NodeId self)
    {
        var own = members.AsSpan().IndexOf(self);
        var chosen = own >= 0 ? 1UL << own : 0;
        for (var left = ((1UL << members.Length) - 1) & ~chosen; !electorate.IsMajority(members, chosen);)
        {
            if (left == 0) return 0;
            var next = view.Distances.Nearest(members, left);
            if (view.IsHealthy(members[BitOperations.TrailingZeroCount(next)])) chosen |= next;
            left &= ~next;
        }
        return chosen;
    }
}
