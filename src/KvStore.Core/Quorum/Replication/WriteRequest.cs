using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Replication;

/// <summary>Selects the versions that a write supersedes.</summary>
internal enum WriteMode : byte
{
    /// <summary>The versions that its context covers. Without a context, the write becomes a sibling.</summary>
    WithContext = 0,

    /// <summary>The versions that its context covers, and all that the coordinator holds or has read.</summary>
    Overwrite = 1,
}

/// <summary>A client's write to one key: a value, or a delete.</summary>
internal sealed record WriteRequest
{
    // Boxed, because they are large and a plain write has neither.
    private readonly object? _earlierDot;
    private readonly object? _history;

    /// <summary>The client operation; a repeated one is applied once.</summary>
    public RequestId Request { get; init; }

    /// <summary>The dot of an earlier attempt that a primary has reported. The write then gets no new one.</summary>
    public Dot? EarlierDot
    {
        get => _earlierDot is Dot dot ? dot : null;
        init => _earlierDot = value;
    }

    /// <summary>The value; ignored for a delete.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Whether it deletes.</summary>
    public bool IsDelete { get; init; }

    /// <summary>Selects the versions that the write supersedes.</summary>
    public WriteMode Mode { get; init; }

    /// <summary>Whether it supersedes every version that is known, whatever its context covers.</summary>
    public bool IsOverwrite => Overwrites(Mode, Policy, deletesWithContext: IsDelete && !Context.Seen.IsEmpty);

    /// <summary>Whether another primary checks the write, which also needs a complete copy at the leader.</summary>
    public bool IsConditional { get; init; }

    /// <summary>The versions that the write has read from the primaries, or null. They may lack values and members.</summary>
    public SiblingSet? VersionsRead { get; init; }

    /// <summary>The counters and collections among them, with their values. A write with a context merges only these.</summary>
    public SiblingSet? ObjectsRead { get; init; }

    /// <summary>The versions that the client had seen.</summary>
    public CausalContext Context { get; init; } = CausalContext.None;

    /// <summary>
    /// The bucket's conflict policy. Under <see cref="ConflictPolicy.LastWriterWins"/>, a write supersedes all stored versions.
    /// </summary>
    public ConflictPolicy Policy { get; init; }

    /// <summary>The expiry, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>
    /// The deadline for starting the write, on the node's monotonic clock. After it, the client may have written a newer value
    /// through another node, which a write left in the queue of a paused node would overwrite.
    /// </summary>
    public TimeSpan StartBy { get; init; } = TimeSpan.MaxValue;

    /// <summary>The time at which the coordinator stops waiting, if that is after <see cref="StartBy"/>.</summary>
    public TimeSpan? Deadline { get; init; }

    /// <summary>The leader's term; none if the write runs without one, and is stored at once.</summary>
    public Term Term { get; init; }

    /// <summary>
    /// Siblings from a backup, which are written instead of <see cref="Value"/> and supersede all stored versions.
    /// </summary>
    internal RestoredKey? Restored { get; init; }

    /// <summary>For a batch that has moved or copied a key: the siblings to write beside <see cref="Value"/>.</summary>
    internal EarlierSiblings? Earlier { get; init; }

    /// <summary>
    /// Whether the write is refused if the key holds a hash, list, set or sorted set. This always applies unless the mode is
    /// <see cref="WriteMode.Overwrite"/>.
    /// </summary>
    public bool RefusesObjects { get; init; }

    /// <summary>For a batch: the object that is written instead of <see cref="Value"/>.</summary>
    internal Members? Members { get; init; }

    /// <summary>Whether a collection that it creates takes the expiry of one that was created concurrently.</summary>
    internal bool IsExpiryProvisional { get; init; }

    /// <summary>For a collection that is restored in parts: its source and progress. See <see cref="RestoredPart"/>.</summary>
    internal RequestId RestoreMark { get; init; }

    /// <summary>For a batch: whether the commands replaced the value, and by how much they incremented it.</summary>
    internal ValueHistory History
    {
        get => _history is ValueHistory history ? history : ValueHistory.Replaced;
        init => _history = value == ValueHistory.Replaced ? null : (object)value;
    }

    /// <inheritdoc cref="IsOverwrite"/>
    public static bool Overwrites(WriteMode mode, ConflictPolicy policy, bool deletesWithContext) =>
        mode == WriteMode.Overwrite || (policy == ConflictPolicy.LastWriterWins && !deletesWithContext);
}
