namespace KvStore.Node.Actors;

/// <summary>
/// Keeps the failure of a replica, log, leader or quorum request from the others that run in the same actor. Thread-safe.
/// <para>Invariant: a violated invariant or a failed sync passes the boundary, and so stops the node.</para>
/// </summary>
internal static class FailureBoundary
{
    /// <summary>Returns whether a failure ends only the work in which it occurred.</summary>
    public static bool Contains(Exception failure) =>
        !KvSupervision.IsInvariantFailure(failure) && !KvSupervision.IsLostDisk(failure);
}
