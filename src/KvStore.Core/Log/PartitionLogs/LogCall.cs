using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>A request that waits at a partition's leader. Owned by that <see cref="PartitionLog"/> until it replies.</summary>
/// <param name="function">The operation.</param>
/// <param name="deadline">The time at which it is answered regardless of progress, on the node's monotonic clock.</param>
internal sealed class LogCall(IRowFunction function, TimeSpan deadline)
{
    public IRowFunction Function { get; private set; } = function;

    public TimeSpan Deadline => deadline;

    public CallIdentity Identity { get; set; }

    public CallOrigin Origin { get; init; }

    /// <summary>The driver's handle for the requester; null for the log's own calls.</summary>
    public object? Tag { get; init; }

    /// <summary>Whether it was answered at its deadline while its batch was in flight.</summary>
    internal bool IsAnswered { get; set; }

    /// <summary>Whether its reply has been held <see cref="ReplyHold.UntilChanged"/>, which happens only once.</summary>
    internal bool HasWaited { get; set; }

    public LogResult Failure(CommandFailure reason) =>
        new(Identity.MayHaveRun && !Function.IsRead ? RequestResult.Unknown : RequestResult.NotDone, reason, Answer: null);

    /// <summary>Takes the continuation of a result. One from a batch that is neither chosen nor confirmed may be stale.</summary>
    internal void ContinueAfter(in LogResult result)
    {
        if (result.Answer is LogAnswer.Unfinished { Continuation: { } next }) Function = next;
    }
}

/// <summary>Where a call comes from, which decides whether it may be relayed.</summary>
internal enum CallOrigin : byte
{
    /// <summary>The work of the log or its driver. It is never relayed.</summary>
    Internal,

    Client,

    /// <summary>A client's call that another member has relayed. It is relayed again only to a higher ballot's leader.</summary>
    Member,
}

/// <summary>What a function needs in order to run a request at most once.</summary>
/// <param name="Request">The request id, which is the same for every attempt.</param>
/// <param name="Settled">The sequence number up to which the sender has all replies; null if it does not report that.</param>
/// <param name="IsRepeat">Whether an attempt at another leader may have been applied, or may still be.</param>
internal readonly record struct CallIdentity(RequestId Request, ulong? Settled = null, bool IsRepeat = false)
{
    /// <summary>The lowest <see cref="LogResult.Version"/> that this leader, or one that relayed it, has proposed.</summary>
    public ulong? ProposedVersion { get; init; }

    /// <summary>The partition's epoch at the node that has sent this attempt; none if it is unknown.</summary>
    public RingEpoch SentAt { get; init; }

    public bool MayHaveRun => IsRepeat || ProposedVersion is not null;

    /// <summary>Whether the attempt was sent before its node knew that the bucket had been emptied or created again.</summary>
    public bool Predates(BucketDefinition bucket) => SentAt != RingEpoch.None && SentAt < bucket.CreatedAt;
}

/// <summary>The outcome of a call.</summary>
/// <param name="Status">Done, not done or unknown.</param>
/// <param name="Failure">The reason that it was not done or is unknown.</param>
/// <param name="Answer">The reply of its function, if it was done.</param>
internal readonly record struct LogResult(RequestResult Status, CommandFailure Failure, LogAnswer? Answer)
{
    /// <summary>The version under which the function recorded the request; 0 if it has recorded nothing.</summary>
    public ulong Version { get; init; }

    /// <summary>What the reply waits for; null if it is sent as soon as its batch has ended.</summary>
    public ReplyHold? Hold { get; init; }

    public static LogResult Done(LogAnswer? answer = null) => new(RequestResult.Done, CommandFailure.None, answer);

    public static LogResult NotDone(CommandFailure reason) => new(RequestResult.NotDone, reason, Answer: null);

    public static LogResult OfReply(ReadOnlyMemory<byte> bytes) => Done(new LogAnswer.Encoded(bytes));

    /// <summary>Parks the call. It then runs <paramref name="continuation"/>, which remembers what it waits for.</summary>
    public static LogResult Parked(IRowFunction continuation) => Done(new LogAnswer.KeyReserved { Continuation = continuation });

    /// <summary>Returns the reply of a call that is known to have an encoded one.</summary>
    public ReadOnlyMemory<byte> EncodedReply() =>
        Answer is LogAnswer.Encoded reply ? reply.Bytes : throw new InvalidOperationException($"{this} has no encoded reply.");
}

/// <summary>
/// An operation on a partition's rows. It is a pure function of the rows and its context, because it runs again after a lost
/// round. A function that fails must do so before it changes anything. Immutable and thread-safe.
/// </summary>
internal interface IRowFunction
{
    /// <summary>Whether it has no effect that a client can observe.</summary>
    bool IsRead { get; }

    /// <summary>Whether it may store a value. Other functions still run when the disk is full.</summary>
    bool MayStoreValue => !IsRead;

    /// <summary>Whether it reads ranges, which always needs a thread that may block.</summary>
    bool Scans => false;

    /// <summary>Whether it may run a script, behind which no read of a single key may wait.</summary>
    bool MayRunLong => false;

    ReservationRole Role => ReservationRole.Waits;

    Evaluation Evaluation => Evaluation.InBatch;

    LogResult Run(BatchContext batch, in CallIdentity call);
}
