using KvStore.Core.Identity;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>One message of a leader that is repeated until a majority has voted for it.</summary>
internal sealed class LogRound(LogMessage message, Electorate electorate, TimeSpan pause)
{
    private readonly HashSet<NodeId> _votes = [];
    private TimeSpan _pause = pause;

    public LogMessage Message => message;

    public TimeSpan NextTick { get; private set; }

    public bool HasMajority { get; private set; }

    /// <summary>Counts a vote, and returns whether there is a majority.</summary>
    public bool Vote(NodeId voter)
    {
        _votes.Add(voter);
        return HasMajority = electorate.IsMajority(_votes);
    }

    /// <summary>Sends the message to the members that have not voted, including those that only learn.</summary>
    public void Send(in LogView view, LogOptions options, LogOutput output)
    {
        foreach (var node in view.List.AllPrimaries)
        {
            if (!_votes.Contains(node) && view.IsReachable(node)) output.Send(node, message);
        }
        (NextTick, _pause) = (view.Now + _pause, options.Doubled(_pause));
    }
}
