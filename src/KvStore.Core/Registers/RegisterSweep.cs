using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Registers;

/// <summary>
/// Garbage-collects one register by one step, in an ordinary Paxos round. An expired value becomes a tombstone. A tombstone whose
/// requests can no longer be retried becomes a blank, which is equivalent to no record. A blank that every acceptor has accepted
/// is purged.
/// <para>A sweep may be abandoned at any time. Its driver first ensures that no former primary holds data of the partition. Not
/// thread-safe.</para>
/// <para>Invariants: (1) the value that clients see changes only by a chosen value, never by a purge; (2) nothing is purged while
/// an acceptor may hold an older value; (3) nothing is purged while the partition moves.</para>
/// </summary>
internal sealed class RegisterSweep(PreferenceList list, BallotSource ballots)
{
    /// <summary>The due time of a record that never needs a sweep.</summary>
    public const long Never = long.MaxValue;

    /// <summary>The maximum number of rounds. A key with more contention is in use.</summary>
    private const int MaxRounds = 3;

    private readonly Electorate _electorate = Electorate.Of(list);
    private readonly HashSet<NodeId> _accepted = [];
    private PaxosRound<RegisterValue> _round = null!;
    private RegisterValue? _proposed;
    private ulong _versionFloor;
    private int _rounds;

    /// <summary>The voters.</summary>
    public PreferenceList List => list;

    public bool IsEnded { get; private set; }

    /// <summary>Returns the time at which a record needs a sweep, in milliseconds since 1970 (UTC).</summary>
    /// <param name="value">The accepted value; null if the record holds only a promise.</param>
    public static long DueAt(RegisterValue? value) => value switch
    {
        { Data: not null } => value.ExpiresAt == 0 ? Never : value.ExpiresAt,
        { History: { } history } => history.ChangedAt + (long)RegisterRequestHistory.Window.TotalMilliseconds,
        _ => 0,
    };

    /// <summary>Begins a round above the highest ballot that is known of the key.</summary>
    public SweepStep Begin(Ballot seen)
    {
        Invariant.Check(!list.IsMoving);
        (_round, _proposed) = (new PaxosRound<RegisterValue>(ballots.Next(list.Epoch, seen), _electorate), null);
        _accepted.Clear();
        _rounds++;
        return new SweepStep.Prepare(_round.Ballot);
    }

    /// <summary>Handles an acceptor's reply; <c>wall</c> is in milliseconds since 1970 (UTC).</summary>
    /// <returns>The next message to send, if any.</returns>
    public SweepStep? OnReply(NodeId from, AcceptorReply<RegisterValue> reply, long wall)
    {
        if (IsEnded || reply.Ballot != _round.Ballot || !_electorate.Voters.Contains(from))
            return null;
        switch (reply)
        {
            case AcceptorReply<RegisterValue>.Rejected rejected when rejected.Highest > _round.Ballot:
                IsEnded = _rounds == MaxRounds || rejected.Highest.Epoch > list.Epoch;
                return IsEnded ? null : Begin(rejected.Highest);
            case AcceptorReply<RegisterValue>.Promised promised when _proposed is null:
                _versionFloor = Math.Max(_versionFloor, promised.Value?.Floor ?? 0);
                _round.OnReply(from, promised);
                if (_round.Stage != RoundStage.Promised)
                    return null;
                _proposed = NextValue(_round.Value ?? RegisterValue.Blank(_versionFloor), wall);
                return new SweepStep.Accept(_round.Ballot, _proposed);
            case AcceptorReply<RegisterValue>.Accepted when _proposed is not null:
                _accepted.Add(from);
                IsEnded = _accepted.Count == _electorate.Voters.Length;
                return IsEnded && _proposed.IsBlank ? new SweepStep.Forget(_round.Ballot) : null;
            default:
                return null;
        }
    }

    /// <summary>
    /// Returns the value to propose. One that is not due is written back, because the acceptor that started the sweep was stale.
    /// </summary>
    private static RegisterValue NextValue(RegisterValue found, long wall)
    {
        if (found.IsBlank || DueAt(found) > wall)
            return found;
        if (found is { Data: null, History: not null })
            return RegisterValue.Blank(Math.Max(found.Version, found.Floor));
        // The value has expired, or is a tombstone of the first cluster version, which has no age. The retry window starts now.
        var batch = new RegisterBatch(found, wall);
        batch.Touch();
        return batch.End();
    }
}
