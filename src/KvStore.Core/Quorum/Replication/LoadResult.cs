using KvStore.Core.Causality;

namespace KvStore.Core.Replication;

/// <summary>The result of loading a key from storage.</summary>
/// <param name="Set">The stored state; <see cref="SiblingSet.Empty"/> if absent; null if unreadable.</param>
internal readonly record struct LoadResult(SiblingSet? Set)
{
    /// <summary>The record fails its checksum or cannot be decoded.</summary>
    public static readonly LoadResult Unreadable;

    /// <summary>The key has no record.</summary>
    public static readonly LoadResult Absent = new(SiblingSet.Empty);
}
