using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The ring's record of how strong keys are stored, from cluster version 4. Either epoch may be none.</summary>
/// <param name="FirstBucket">The epoch in which the logs last began: with a strong bucket, or with cluster version 5.</param>
/// <param name="Migration">While registers are being migrated, the epoch in which they were frozen.</param>
internal readonly record struct StrongEpochs(RingEpoch FirstBucket, RingEpoch Migration)
{
    /// <summary>Null if no log has been rewound since <see cref="FirstBucket"/>.</summary>
    public LogRewinds? Rewinds { get; init; }

    /// <summary>The first epoch after the last physical restore, or none. Stored from cluster version 6.</summary>
    public RingEpoch Restored { get; init; }
}
