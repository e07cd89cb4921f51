using KvStore.Core.AntiEntropy;
using KvStore.Core.Links;

namespace KvStore.Core.Replication;

/// <summary>The limits of one replica. Object limits apply only to client writes: a repair must never be refused.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>The maximum number of siblings after a client write.</summary>
    public int MaxSiblings { get; init; } = 100;

    /// <summary>
    /// The maximum total size of all siblings' values after a client write. Partitioned coordinators may each let a key reach it,
    /// so a message can carry four times as much, clocks included. A value without siblings may be larger.
    /// </summary>
    public long MaxObjectBytes { get; init; } = 6 << 20;

    /// <summary>
    /// The maximum bytes of cells in a key's record. A larger object is stored in pages, and only its changes are replicated.
    /// </summary>
    public int SmallObjectBytes { get; init; } = 1 << 10;

    /// <summary>The size from which a string is not written again when only its expiry changes. At least 1.</summary>
    public int PatchedFromBytes { get; init; } = 16 << 10;

    /// <summary>The approximate bytes of cells that one step of a fetch requests.</summary>
    public int FetchStepBytes { get; init; } = 128 << 10;

    /// <summary>The maximum bytes of a large object that a fallback fetches in order to store a change to it.</summary>
    public long MaxFallbackBytes { get; init; } = 8 << 20;

    /// <summary>The number of keys from which a partition is large. See <see cref="IsLarge"/>.</summary>
    public int IndexedFromKeys { get; init; } = 65_536;

    /// <summary>The size of its keys and values from which a partition is large.</summary>
    public long IndexedFromBytes { get; init; } = 2 << 20;

    /// <summary>The depth beyond which a hash tree does not grow, because the memory budget has no room for it.</summary>
    public int MaxTreeDepth { get; init; } = HashTree.MaxDepth;

    /// <summary>The number of keys from which a restore batch is worth a table.</summary>
    public int IngestedFromKeys { get; init; } = 256;

    /// <summary>The size from which a partition moves as an image. An exchange copies a smaller one as quickly.</summary>
    public long ImageFromBytes { get; init; } = 64 << 10;

    /// <summary>
    /// Returns that size for a receiver at a distance. A source holds only a few images, each for at least two round trips,
    /// whereas many exchanges run at once.
    /// </summary>
    public long ImageFromBytesAt(TimeSpan roundTrip) =>
        long.CreateSaturating((Int128)ImageFromBytes * LinkWindow.Scale(roundTrip, milliseconds: 1, most: 64));

    /// <summary>The maximum number of calls in flight; further calls are refused with <c>Busy</c>.</summary>
    public int MaxPending { get; init; } = 10_000;

    /// <summary>The bytes of records after which one step of an exchange stops listing keys.</summary>
    internal long ExchangeStepBytes { get; init; } = 4 << 20;

    /// <summary>The bytes of records that a scan reads in the time of one random read.</summary>
    internal int RandomReadBytes { get; init; } = 4 << 10;

    /// <summary>The least number of changes from one checkpoint of a saved hash tree to the next.</summary>
    internal int MinChangesPerCheckpoint { get; init; } = 256;

    /// <summary>The number of counters per lease. Each lease costs one synced write.</summary>
    public ulong LeaseBlock { get; init; } = 65_536;

    /// <summary>
    /// Whether a partition is worth indexes of its keys and a saved hash tree, which add records to its writes. A smaller one is
    /// scanned instead.
    /// </summary>
    public bool IsLarge(long keys, long bytes) => keys >= IndexedFromKeys || bytes >= IndexedFromBytes;
}
