using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Routing;

/// <summary>
/// A client's request at the node that received it (its origin), until the client has a reply. Owned by a
/// <see cref="PartitionRoute"/>. Only <see cref="TryEndAttempt"/> is thread-safe, so that a reply can go straight to the client.
/// </summary>
/// <param name="arrivedAt">The arrival time, on the origin's monotonic clock.</param>
/// <param name="deadline">The time after which no attempt may start.</param>
internal class RoutedCall(TimeSpan arrivedAt, TimeSpan deadline)
{
    private int _openAttempt;
    private bool _isInterrupted;

    public TimeSpan ArrivedAt => arrivedAt;

    public TimeSpan Deadline => deadline;

    /// <summary>Whether a repetition is safe while an earlier attempt may still run.</summary>
    public bool AllowsConcurrentAttempts { get; init; } = true;

    /// <summary>Whether a repetition runs only if the primaries prove that the earlier attempts had no effect.</summary>
    public virtual bool NeedsProof => false;

    /// <summary>The number of attempts so far, which is also the number of the last one.</summary>
    public int Attempts { get; private set; }

    /// <summary>The term of the last attempt.</summary>
    public Term Term { get; private set; }

    /// <summary>The node to which the last attempt was sent: the leader, or a relay.</summary>
    public NodeId Via { get; private set; }

    /// <summary>The leaders of the attempts whose outcome is unknown.</summary>
    public ImmutableArray<NodeId> EarlierLeaders { get; private set; } = [];

    public bool MayHaveRun => !EarlierLeaders.IsEmpty;

    /// <summary>The number of attempts whose outcome is unknown.</summary>
    public int Interruptions { get; private set; }

    /// <summary>The number of attempts that were refused for a temporary reason.</summary>
    public int Refusals { get; set; }

    /// <summary>The time before which the next attempt is not sent.</summary>
    public TimeSpan NotBefore { get; set; }

    /// <summary>Whether its last attempt was abandoned, and it has been neither repeated nor ended since.</summary>
    public bool AwaitsRepetition { get; set; }

    /// <summary>Whether the reply to an abandoned attempt has ended it.</summary>
    public bool IsAnsweredLate { get; private set; }

    /// <summary>
    /// Ends the call with the result of an abandoned attempt. Returns false once the call has been repeated, because only the
    /// repetition then knows what has taken effect.
    /// </summary>
    public bool TryAnswerLate(int attempt)
    {
        if (!AwaitsRepetition || attempt != Attempts) return false;
        AwaitsRepetition = false;
        IsAnsweredLate = true;
        return true;
    }

    public bool IsOpen(int attempt) => Volatile.Read(ref _openAttempt) == attempt;

    /// <summary>
    /// Ends an attempt atomically. The reply handler and the route, which may abandon the attempt, race to call this; only the
    /// first caller gets true.
    /// </summary>
    public bool TryEndAttempt(int attempt) => Interlocked.CompareExchange(ref _openAttempt, 0, attempt) == attempt;

    public void BeginAttempt(Term term, NodeId via)
    {
        Invariant.Check(Volatile.Read(ref _openAttempt) == 0, "a call has at most one open attempt");
        Invariant.Check(!IsAnsweredLate, "an answered call is not repeated");
        Invariant.Check(!_isInterrupted || term > Term, "an attempt with an unknown outcome is repeated in a higher term");
        Term = term;
        Via = via;
        _isInterrupted = false;
        Volatile.Write(ref _openAttempt, ++Attempts);
    }

    /// <summary>Records that the outcome of the last attempt is unknown.</summary>
    public void OnInterrupted()
    {
        _isInterrupted = true;
        Interruptions++;
        if (!EarlierLeaders.Contains(Term.Leader)) EarlierLeaders = EarlierLeaders.Add(Term.Leader);
    }
}
