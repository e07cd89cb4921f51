namespace KvStore.Simulator.Combined.Faults;

/// <summary>The faults from which a <see cref="Mix"/> draws.</summary>
internal enum FaultKind
{
    /// <summary>A node stops gracefully, and returns to a backlog of hints.</summary>
    Restart,

    Kill,

    /// <summary>One node or all lose power.</summary>
    Power,

    /// <summary>The network is partitioned between a minority of the nodes, or a site, and the rest.</summary>
    Partition,

    /// <summary>One of the <see cref="Scenarios.Sickness"/>es.</summary>
    Sickness,

    /// <summary>A node joins, leaves, or is removed automatically.</summary>
    RingChange,

    /// <summary>A node loses its disk, and is replaced.</summary>
    LostDisk,

    WrongClock,

    /// <summary>A block of a table is damaged.</summary>
    Damage,

    FullDisk,
}
