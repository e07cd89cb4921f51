namespace KvStore.Storage;

/// <summary>The options of one write. The default follows the store's options.</summary>
public readonly record struct WriteOptions
{
    /// <summary>The write's durability; null uses the store's.</summary>
    public Durability? Durability { get; init; }

    /// <summary>Whether to return <see cref="WriteStatus.Busy"/> instead of waiting for memory or compaction.</summary>
    public bool NeverWait { get; init; }

    /// <summary>
    /// Whether the write may use the space of <see cref="EngineOptions.ReserveBytes"/> on a full disk, as deletes do. Intended
    /// for small records that free space or that are essential to the caller.
    /// </summary>
    internal bool UsesReserve { get; init; }
}
