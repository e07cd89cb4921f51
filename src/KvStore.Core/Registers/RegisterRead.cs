using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Registers;

/// <summary>
/// Reads a register without a ballot. If a majority reports the same accepted ballot, its value is chosen, and no later value was
/// chosen before the read began: any two majorities share an acceptor, which would have reported it. Owned by a
/// <see cref="RegisterLeader"/>; not thread-safe.
/// </summary>
/// <param name="electorate">The voters.</param>
/// <param name="knownAt">The ballot whose value the requester has, or none.</param>
/// <param name="known">That value.</param>
internal sealed class RegisterRead(Electorate electorate, Ballot knownAt, RegisterValue? known)
{
    private readonly List<(NodeId Node, Ballot At)> _answers = [];
    private readonly HashSet<NodeId> _refused = [];

    /// <summary>The ballot of the value that was read.</summary>
    public Ballot ValueAt { get; private set; } = knownAt;

    /// <summary>The value that was read; <see cref="RegisterValue.Absent"/> where nothing was ever accepted.</summary>
    public RegisterValue Value { get; private set; } = known ?? RegisterValue.Absent;

    /// <summary>Whether a majority has replied, in agreement or not.</summary>
    public bool HasMajority => electorate.IsMajority(_answers.Select(answer => answer.Node).ToHashSet());

    /// <summary>The number of acceptors that have replied or refused.</summary>
    public int Responses => _answers.Count + _refused.Count;

    /// <summary>The acceptors that have not replied with a ballot.</summary>
    public ImmutableArray<NodeId> Missing => [.. electorate.Voters.Except(_answers.Select(answer => answer.Node))];

    /// <summary>An acceptor will not answer.</summary>
    public void OnRefused(NodeId from)
    {
        if (electorate.Voters.Contains(from) && _answers.TrueForAll(answer => answer.Node != from))
            _refused.Add(from);
    }

    /// <summary>Handles an acceptor's reply.</summary>
    /// <returns>Whether the read is complete.</returns>
    public bool OnReply(NodeId from, AcceptorReply<RegisterValue>.ReadReply read)
    {
        if (!electorate.Voters.Contains(from) || _answers.Exists(answer => answer.Node == from))
            return false;
        _refused.Remove(from);
        _answers.Add((from, read.AcceptedAt));
        if (read.AcceptedAt > ValueAt)
            (ValueAt, Value) = (read.AcceptedAt, read.Value ?? RegisterValue.Absent);
        // The value that the requester knows has since been purged.
        if (read.AcceptedAt.IsNone && !ValueAt.IsNone && _answers.TrueForAll(answer => answer.At.IsNone) && HasMajority)
            (ValueAt, Value) = (Ballot.None, RegisterValue.Absent);
        // Only the highest reported ballot counts: if it was chosen, a lower one is stale.
        return electorate.IsMajority(_answers.Where(answer => answer.At == ValueAt).Select(answer => answer.Node).ToHashSet());
    }
}
