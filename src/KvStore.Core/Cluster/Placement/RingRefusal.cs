namespace KvStore.Core.Placement;

/// <summary>The reason why a ring change is refused. Nothing was changed. The numbers are sent, and never reused.</summary>
internal enum RingRefusal
{
    /// <summary>Another change is in progress. Wait until it is done, or cancel it.</summary>
    ChangeInProgress = 1,

    /// <summary>The ring has changed since the plan was made. Plan again.</summary>
    PlanOutdated = 2,

    /// <summary>The node is a member already.</summary>
    AlreadyMember = 3,

    /// <summary>The node is not a member.</summary>
    NotMember = 4,

    /// <summary>The node was removed; it must come back with a new identity and empty data.</summary>
    WasRemoved = 5,

    /// <summary>The node has been a member of another cluster.</summary>
    OtherCluster = 6,

    /// <summary>Two staged changes affect the same node.</summary>
    Overlapping = 7,

    /// <summary>The ring would have no members, or too many.</summary>
    ImpossibleSize = 8,

    /// <summary>Nothing is staged.</summary>
    NothingStaged = 9,

    /// <summary>Acknowledged writes may be lost and the operator has not accepted that.</summary>
    RiskNotAccepted = 10,

    /// <summary>
    /// Some partitions are already served by their new primaries. Let the change finish, then plan the reverse change.
    /// </summary>
    TooLateToCancel = 11,

    /// <summary>
    /// The joining node does not support the cluster version, because it runs an older release than the members.
    /// </summary>
    TooOld = 12,

    /// <summary>Whether the change continues or is reversed, some partition would move to lost members only.</summary>
    NoSurvivingPrimary = 14,

    /// <summary>The cluster has sites, and the joining node's rack is none of them.</summary>
    UnknownSite = 16,

    /// <summary>The cluster has sites, and all partitions would be in one of them.</summary>
    OneSite = 17,

    /// <summary>A reason from a later release that this release does not know.</summary>
    Other = 255,
}
