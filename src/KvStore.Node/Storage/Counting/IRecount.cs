using KvStore.Core.Counting;

namespace KvStore.Node.Counting;

internal enum RecountStep
{
    More,
    Done,

    /// <summary>A record cannot be decoded.</summary>
    Unreadable,

    /// <summary>The due index contradicts the earlier totals, so all keys must be read.</summary>
    Inconsistent,
}

/// <summary>Computes a bucket's count in one partition from a snapshot, in parts.</summary>
internal interface IRecount
{
    /// <summary>The result, after <see cref="RecountStep.Done"/>.</summary>
    KeyCount Count { get; }

    /// <inheritdoc cref="MaintainedCount.HasDueIndex"/>
    bool HasDueIndex { get; }

    /// <exception cref="Storage.StorageException">The disk is damaged.</exception>
    RecountStep ReadPiece();

    /// <summary>Releases its iterator.</summary>
    void End();
}
