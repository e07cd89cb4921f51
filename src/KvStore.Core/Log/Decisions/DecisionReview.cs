using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Decisions;

/// <summary>
/// One round in which every reachable member reports its oldest reservation, on behalf of some logs. A part of a committed
/// transaction was reserved on a majority, and a reservation ends only in the write that stores its result. If no member has it
/// any longer, that majority has the result. Owned by an actor; not thread-safe.
/// <para>Invariants: (1) the periods were closed before any member was asked; (2) all replies are for one settled ring, so no
/// reservation has moved to a member that had already replied; (3) a commit is kept if an absent member may have acknowledged one
/// of its reservations.</para>
/// </summary>
internal sealed class DecisionReview
{
    /// <summary>A coordinator proposes its commit within a minute, and the log runs the proposal within another.</summary>
    public static readonly TimeSpan LongestCommit = TimeSpan.FromMinutes(2);

    private readonly KeyValuePair<PartitionId, LedgerSweep>[] _sweeps;
    private readonly Dictionary<PartitionId, LedgerSweep> _firstInAbsence;
    private readonly HashSet<NodeId> _awaited;
    private long _oldest = long.MaxValue;
    private TimeSpan _lastContact = TimeSpan.MinValue;

    private DecisionReview(
        Ring ring, ImmutableArray<NodeId> absent, IEnumerable<KeyValuePair<PartitionId, LedgerSweep>> sweeps,
        Dictionary<PartitionId, LedgerSweep> firstInAbsence)
    {
        Absent = absent;
        _sweeps = [.. sweeps];
        _firstInAbsence = firstInAbsence;
        _awaited = [.. ring.Members.Select(member => member.Id).Except(absent)];
    }

    /// <summary>The members that are not asked.</summary>
    public ImmutableArray<NodeId> Absent { get; }

    /// <summary>Returns null if the round could not succeed now.</summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="isReachable">Whether a member can be asked.</param>
    /// <param name="sweeps">The latest sweep of each log that is reviewed.</param>
    /// <param name="firstInAbsence">For each log, the sweep that limits what absent members need. Reviews update it.</param>
    public static DecisionReview? Begin(
        Ring ring, Func<NodeId, bool> isReachable, IEnumerable<KeyValuePair<PartitionId, LedgerSweep>> sweeps,
        Dictionary<PartitionId, LedgerSweep> firstInAbsence)
    {
        if (ring.IsChanging) return null;
        ImmutableArray<NodeId> absent = [.. ring.Members.Select(member => member.Id).Where(member => !isReachable(member))];
        // The absent members could reserve a part among themselves, without any contact with the others.
        if (ring.Partitions.Any(IsMostlyAbsent)) return null;
        return new DecisionReview(ring, absent, sweeps, firstInAbsence);

        bool IsMostlyAbsent(PartitionId partition)
        {
            var primaries = ring.PreferenceList(partition, ring.Replicas).Primaries;
            return 2 * primaries.Count(absent.Contains) >= primaries.Length;
        }
    }

    /// <summary>Returns the requests to send, which are none before the last reply.</summary>
    /// <param name="member">The member that replies.</param>
    /// <param name="oldestStartedAt">The start of the transaction of its oldest reservation; 0 if it cannot tell.</param>
    /// <param name="lastContact">It has had no link to an absent member since this time of the local monotonic clock.</param>
    public List<(PartitionId Decider, ForgetDecisions Request)> OnReply(NodeId member, long oldestStartedAt, TimeSpan lastContact)
    {
        if (!_awaited.Remove(member)) return [];
        _oldest = Math.Min(_oldest, oldestStartedAt);
        if (lastContact > _lastContact) _lastContact = lastContact;
        if (_awaited.Count > 0 || _oldest == 0) return [];

        var requests = new List<(PartitionId, ForgetDecisions)>();
        foreach (var (decider, sweep) in _sweeps)
        {
            var before = Math.Min(sweep.ClosedBefore, _oldest);
            var from = Absent.IsEmpty ? 0 : NeededByAbsentBefore(decider, sweep);
            if (from < before) requests.Add((decider, new ForgetDecisions(before, from)));
        }
        return requests;
    }

    /// <summary>
    /// Returns a start time before which all transactions began that an absent member took part in, and that the log committed.
    /// It comes from the log's rows, so a coordinator's wrong clock cannot move a transaction beyond it.
    /// </summary>
    private long NeededByAbsentBefore(PartitionId decider, LedgerSweep latest)
    {
        // An earlier sweep may have missed the commit of a transaction that was running at the last contact.
        var allCommittedAt = _lastContact + LongestCommit;
        if (_firstInAbsence.TryGetValue(decider, out var first) && first.At >= allCommittedAt) return first.StoredBefore;
        _firstInAbsence[decider] = latest;
        return long.MaxValue;
    }
}

/// <summary>What a sweep has found in a log's decisions.</summary>
/// <param name="ClosedBefore">No transaction that began before this time can still be decided.</param>
/// <param name="StoredBefore">All decided transactions began before this time.</param>
/// <param name="At">The time of the sweep, on this node's monotonic clock.</param>
internal readonly record struct LedgerSweep(long ClosedBefore, long StoredBefore, TimeSpan At);
