namespace KvStore.Core.Placement;

/// <summary>A node's membership status in the ring. It is independent of reachability.</summary>
public enum RingMemberStatus
{
    /// <summary>Admitted and voting. Its first partitions are being transferred to it.</summary>
    Joining = 1,

    /// <summary>Owns its share.</summary>
    Valid = 2,

    /// <summary>Alive, and handing off its partitions before it is removed.</summary>
    Leaving = 3,

    /// <summary>Declared lost. Its partitions are rebuilt from the other replicas.</summary>
    Removing = 4,
}
