using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Restoring;

namespace KvStore.Core.Replication;

/// <summary>What a write supersedes.</summary>
public enum WriteMode : byte
{
    /// <summary>What its context covers. Without a context nothing: it becomes a sibling.</summary>
    WithContext = 0,

    /// <summary>What its context covers and whatever the coordinating replica holds at that moment.</summary>
    Overwrite = 1,
}

/// <summary>A client's write to one key: a value, or a delete.</summary>
public sealed record WriteRequest
{
    /// <summary>The client operation; a repeated one is applied once.</summary>
    public RequestId Request { get; init; }

    /// <summary>The value; ignored for a delete.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Whether it deletes.</summary>
    public bool IsDelete { get; init; }

    /// <summary>What it supersedes.</summary>
    public WriteMode Mode { get; init; }

    /// <summary>What its writer had seen.</summary>
    public CausalContext Context { get; init; } = CausalContext.None;

    /// <summary>
    /// The bucket's rule; under <see cref="ConflictPolicy.LastWriterWins"/> every write is stamped and overwrites.
    /// </summary>
    public ConflictPolicy Policy { get; init; }

    /// <summary>When the value expires, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>
    /// By the node's monotonic clock: later it is not begun. Its client has gone on since, and maybe written something newer by another node: what a node
    /// finds in its queue after a long pause would take its place.
    /// </summary>
    public TimeSpan Until { get; init; } = TimeSpan.MaxValue;

    /// <summary>Siblings from a backup, which are written instead of <see cref="Value"/> and supersede all that is held.</summary>
    internal RestoredKey? Restored { get; init; }

    /// <summary>Whether it is refused where the key holds an object with cells. A write that is no <see cref="WriteMode.Overwrite"/> always is.</summary>
    public bool SparesObjects { get; init; }

    /// <summary>Of a turn: the object that is written instead of <see cref="Value"/>.</summary>
    internal Members? Members { get; init; }

    /// <summary>What that object's head says of the <see cref="RestoredPart"/>s that it is made of.</summary>
    internal RequestId Mark { get; init; }

    /// <summary>Of a turn: how the value came about.</summary>
    internal ValueHistory History { get; init; } = ValueHistory.Replaced;
}
