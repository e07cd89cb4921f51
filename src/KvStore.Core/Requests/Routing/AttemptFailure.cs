namespace KvStore.Core.Routing;

/// <summary>The reason that an attempt of a <see cref="RoutedCall"/> gave no final reply.</summary>
internal enum AttemptFailure : byte
{
    /// <summary>Nothing was done, because the node does not lead in the attempt's term.</summary>
    NotLeader,

    /// <summary>Nothing was done, for a reason that soon passes, such as a ring change.</summary>
    Unavailable,

    /// <summary>Nothing was done, because a disk is full or behind. That passes only if another node can take over.</summary>
    Busy,

    /// <summary>The outcome is unknown.</summary>
    Interrupted,
}
