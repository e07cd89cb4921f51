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

    /// <summary>Sends the message to the members that have not voted, including those that only learn.</summary>
    public void Send(in LogView view, LogOptions options, LogOutput output)
    {
        for (var i = 0; i < members.Length; i++)
        {
            if ((_votes & (1UL << i)) == 0 && view.IsReachable(members[i])) output.Send(members[i], message);
        }
        (NextTick, _pause) = (view.Now + _pause, options.Doubled(_pause));
    }
}
