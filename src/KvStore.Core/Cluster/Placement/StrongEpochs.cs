using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The ring's record of the history of the partition logs. Each epoch may be none.</summary>
/// <param name="FirstBucket">The epoch in which the logs began.</param>
/// <param name="Migration">None in every ring that is served. Only the conversion of old data reads it.</param>
internal readonly record struct StrongEpochs(RingEpoch FirstBucket, RingEpoch Migration)
{
    /// <summary>Null if no log has been rewound since <see cref="FirstBucket"/>.</summary>
    public LogRewinds? Rewinds { get; init; }

    /// <summary>The first epoch after the last physical restore, or none. </summary>
    public RingEpoch Restored { get; init; }
}
