using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Core.Leaders;

/// <summary>
/// A command that waits for a batch, and its result. The leader owns it and lends it to the replica during the batch.
/// </summary>
/// <param name="request">The request id, which is the same for every attempt.</param>
/// <param name="function">The command.</param>
/// <param name="deadline">The time at which the sender stops waiting, on the leader's monotonic clock.</param>
internal class BatchCall(RequestId request, IKeyFunction function, TimeSpan deadline)
{
    public RequestId Request { get; } = request;

    public IKeyFunction Function { get; } = function;

    public TimeSpan Deadline { get; } = deadline;

    /// <summary>The time after which it must not join a batch, because the sender may have moved on.</summary>
    public TimeSpan StartBy { get; init; } = deadline;

    /// <summary>Whether an earlier attempt may have run, or may yet.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>The earlier attempts, if they all ran in lower terms; otherwise null.</summary>
    public EarlierAttempts? EarlierAttempts { get; init; }

    /// <summary>The term in which it must run; null if it runs without one.</summary>
    public Mandate? Mandate { get; init; }

    /// <summary>Whether it runs without a term because its leader reaches no majority of the primaries.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>The sequence number up to which the sender's requests have finished and will not be retried.</summary>
    public ulong Settled { get; init; }

    /// <summary>Null unless it may be costly.</summary>
    public virtual IMetered? Meter => null;

    /// <summary>The indexes of its keys among the keys of its batch.</summary>
    public ImmutableArray<int> KeyIndexes { get; internal set; } = [0];

    /// <summary>
    /// The number of its last keys that the batch reads without passing them to the function: the records of reservations that
    /// may delay it, and the undeclared keys of an earlier attempt.
    /// </summary>
    public int GuardCount { get; internal set; }

    /// <summary>The number of keys with which it was first queued, once its function has needed more; otherwise null.</summary>
    public int? DeclaredCount { get; internal set; }

    /// <summary>Set if the call has not run in its batch, and must be queued again; otherwise null.</summary>
    public Postponement? Postponement { get; internal set; }

    /// <summary>The outcome, valid once the batch's change is acknowledged.</summary>
    public RequestResult Result { get; internal set; } = RequestResult.Unknown;

    /// <summary>The reason that there is no reply.</summary>
    public CommandFailure Failure { get; internal set; }

    /// <summary>The encoded reply; empty if only the fact that the command ran is cached.</summary>
    public ReadOnlyMemory<byte> Answer { get; internal set; }

    /// <summary>Whether an earlier attempt may be part of one of the <see cref="RecentConflicts"/>, which has this age.</summary>
    public bool MayBeInConflict(TimeSpan? conflictAge, TimeSpan now) =>
        conflictAge is { } age && (EarlierAttempts is null || age <= EarlierAttempts.MaxAge(now));
}

/// <summary>The keys with which a postponed call is queued again.</summary>
/// <param name="Keys">The function's keys, followed by the guards.</param>
/// <param name="GuardCount">The next value of <see cref="BatchCall.GuardCount"/>.</param>
internal sealed record Postponement(ImmutableArray<BucketKey> Keys, int GuardCount);

/// <summary>A command's reply, which is replicated with its change and cached by each replica that stores it.</summary>
/// <param name="Request">The command's request id.</param>
/// <param name="Answer">The encoded reply; empty if only the fact that the command ran is kept.</param>
internal readonly record struct CachedReply(RequestId Request, ReadOnlyMemory<byte> Answer);
