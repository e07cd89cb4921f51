using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Registers;

/// <summary>A request that is pending at its register's leader. Owned by that <see cref="RegisterLeader"/>.</summary>
/// <param name="id">The request id, which is the same for every attempt.</param>
/// <param name="function">The operation.</param>
/// <param name="deadline">The time at which it is answered regardless of progress, on the leader's clock.</param>
internal sealed class RegisterRequest(RequestId id, IRegisterFunction function, TimeSpan deadline)
{
    public RequestId Id => id;

    public IRegisterFunction Function => function;

    public TimeSpan Deadline => deadline;

    /// <summary>
    /// The sequence number up to which the sender has all replies and will not retry; null if it does not report progress.
    /// </summary>
    public ulong? Settled { get; init; }

    /// <summary>Whether an earlier attempt may have been applied, or may still be applied.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>The driver's handle for the requester.</summary>
    public object? Tag { get; init; }

    /// <summary>The lowest register version with which this leader has proposed its change; null if it has not.</summary>
    internal ulong? LowestProposedVersion { get; private set; }

    /// <summary>The version that it produces in the current batch, or produced earlier; 0 if it changes nothing.</summary>
    internal ulong ResultVersion { get; set; }

    /// <summary>Its result in the current batch.</summary>
    internal RegisterResult Result { get; set; } = null!;

    internal bool MayHaveRun => !function.IsRead && (IsRepeat || LowestProposedVersion is not null);

    internal ulong EarliestVersion => IsRepeat ? function.EarliestVersion : LowestProposedVersion ?? ulong.MaxValue;

    internal void OnProposed(ulong version) => LowestProposedVersion = Math.Min(LowestProposedVersion ?? ulong.MaxValue, version);
}

/// <summary>The outcome of a request. Each request has exactly one.</summary>
/// <param name="Status">Done, not done or unknown.</param>
/// <param name="Failure">The reason that it was not done or is unknown; null if it was done.</param>
/// <param name="Answer">The reply of its function, if it was done.</param>
internal sealed record RegisterResult(RequestResult Status, RegisterFailure? Failure, object? Answer)
{
    public static RegisterResult Done(object reply) => new(RequestResult.Done, Failure: null, reply);

    public static RegisterResult NotDone(RegisterFailure reason) => new(RequestResult.NotDone, reason, Answer: null);

    public static RegisterResult Unknown(RegisterFailure reason) => new(RequestResult.Unknown, reason, Answer: null);

    /// <summary>Returns the client's reply to a <see cref="RegisterCommand"/> that met no <see cref="TypeMismatch"/>.</summary>
    public RegisterOutcome ToOutcome() => Failure switch
    {
        { } reason when Status == RequestResult.NotDone => new RegisterOutcome.NotDone(reason),
        { } reason => new RegisterOutcome.Unknown(reason),
        null => (RegisterOutcome)Answer!,
    };
}
