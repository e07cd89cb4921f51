using Akka.Actor;
using KvStore.Core;
using KvStore.Storage;

namespace KvStore.Node.Actors;

/// <summary>
/// The supervision strategies under <c>/user/kv</c>. Environmental failures are handled where they occur. A bug, or a disk in an
/// unknown state, is escalated to the node supervisor, which stops the node. Thread-safe.
/// </summary>
internal static class KvSupervision
{
    /// <summary>The strategy for long-lived components: a failed child restarts from the state on disk.</summary>
    public static OneForOneStrategy OfParts { get; } = new(failure =>
        IsInvariantFailure(failure) || IsLostDisk(failure) ? Directive.Escalate : Directive.Restart);

    /// <summary>
    /// The strategy for per-request actors. A failed child is stopped, because a restart would repeat the request; its client
    /// times out. A child that fails to initialize is also stopped, because the request may be the cause.
    /// </summary>
    public static OneForOneStrategy OfRequests { get; } = new(failure =>
        IsBrokenInvariant(failure) || IsLostDisk(failure) ? Directive.Escalate : Directive.Stop);

    /// <summary>Returns whether a failure is a bug: a violated invariant, or an actor that cannot be created.</summary>
    public static bool IsInvariantFailure(Exception failure) =>
        IsViolation(failure) || failure is ActorInitializationException;

    /// <summary>Returns whether an assertion has failed. The storage engine has its own copy of the exception.</summary>
    public static bool IsViolation(Exception failure) =>
        failure is InvariantViolationException or Storage.Invariants.InvariantViolationException;

    /// <summary>
    /// Returns whether the store has failed. After a failed sync, only a restart can determine what is on disk.
    /// </summary>
    public static bool IsLostDisk(Exception failure) => failure is StoreFailedException;

    private static bool IsBrokenInvariant(Exception failure) =>
        IsViolation(failure) || (failure is ActorInitializationException && IsViolation(failure.GetBaseException()));
}
