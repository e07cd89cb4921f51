using System.Collections.Immutable;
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
        if (members.AsSpan().IndexOf(voter) is >= 0 and var index) _votes |= 1UL << index;
        return HasMajority = electorate.IsMajority(members, _votes);
    }

    /// <summary>
    /// Sends the message to the members that have not voted, including those that only learn. A confirmation teaches them
    /// nothing, so it first goes only to a majority.
    /// </summary>
    public void Send(in LogView view, LogOptions options, LogOutput output)
    {
        if (NextTick == TimeSpan.Zero && message is LogMessage.Confirm && options.HedgeAfter < _pause
            && TrySendToMajority(view, output))
        {
            NextTick = view.Now + options.HedgeAfter;
            return;
        }
        for (var i = 0; i < members.Length; i++)
        {
            if ((_votes & (1UL << i)) == 0 && view.IsReachable(members[i])) output.Send(members[i], message);
        }
        (NextTick, _pause) = (view.Now + _pause, options.Doubled(_pause));
    }

    /// <summary>Sends the message to this member and the fewest healthy ones that make a majority, if there are enough.</summary>
    private bool TrySendToMajority(in LogView view, LogOutput output)
    {
        var asked = members.AsSpan().IndexOf(output.Self) is >= 0 and var self ? 1UL << self : 0;
        for (var i = 0; !electorate.IsMajority(members, asked); i++)
        {
            if (i == members.Length) return false;
            if (view.IsHealthy(members[i])) asked |= 1UL << i;
        }
        for (var i = 0; i < members.Length; i++)
        {
            if ((asked & (1UL << i)) != 0) output.Send(members[i], message);
        }
        return true;
    }
}
