namespace KvStore.Node.Settings;

/// <summary>
/// Setting <c>kv-store.limits.memory-bytes</c>: the memory of a node, and the shares that its parts get by default.
/// </summary>
/// <param name="TotalBytes">The budget.</param>
/// <param name="IsStrict">Whether the operator or a container has set it, so that the process must not exceed it.</param>
internal sealed record MemoryBudget(long TotalBytes, bool IsStrict)
{
    private const string Path = "kv-store.limits.memory-bytes";
    private const long MiB = 1 << 20;
    private const long MinBytes = 384 * MiB, MaxBytes = 1L << 42;

    /// <summary>The largest automatic budgets of a standalone node outside a container, and of an embedded node.</summary>
    private const long UnconfinedBytes = 8192 * MiB, EmbeddedBytes = 2048 * MiB;

    /// <summary>What an idle node needs: the runtime, the code and the actors.</summary>
    private const long IdleBytes = 192 * MiB;

    /// <summary>
    /// The memory outside the managed heap and the engine's shares: the runtime, the code, stacks, Lua states, and the blocks of
    /// large values that the engine is writing or merging.
    /// </summary>
    private const long RuntimeBytes = 200 * MiB;

    /// <summary>The estimated memory of one hint with a short key.</summary>
    private const long HintBytes = 320;

    /// <summary>The estimated memory of the keys that an exchange compares in one step.</summary>
    private const long ListingBytes = 512 << 10;

    /// <summary>The size of one memtable. Larger ones than this limit gain little, and prolong recovery.</summary>
    public long MemtableBytes => Math.Min(SpareBytes / 32, 32 * MiB);

    /// <summary>The size of the cache for blocks, indexes and filters.</summary>
    public long CacheBytes => SpareBytes / 8;

    /// <summary>
    /// The limit on the arguments and replies of all clients. The share is small because the heap also holds the values that
    /// other nodes replicate to this one, and garbage. Unless the budget is strict, one connection can reach its own limit.
    /// </summary>
    public long RequestBytes => Math.Max(SpareBytes / 16, IsStrict ? 0 : 160 * MiB);

    /// <summary>
    /// The limit on the messages that wait for one peer. A link refuses more, so it should hold what the listeners admit,
    /// and it must hold the largest message.
    /// </summary>
    public long LinkBytes => Math.Clamp(RequestBytes, 32 * MiB, 256 * MiB);

    /// <summary>
    /// The limit on the states that exchanges have in flight to all peers. Their receiver holds about four copies of each.
    /// </summary>
    public long ExchangeBytes => RequestBytes / 4;

    /// <summary>The number of exchanges up to which a node may raise its limit between sites.</summary>
    public int MaxExchanges => (int)(RequestBytes / ListingBytes);

    /// <summary>The factor by which the listings and messages of a repair may grow between sites.</summary>
    public int MaxRepairScale => (int)Math.Clamp(ExchangeBytes / (8 * MiB), 1, 4);

    /// <summary>The limit on the request ids and replies by which replicas recognize retries.</summary>
    public long RetryBytes => Math.Min(SpareBytes / 8, 256 * MiB);

    /// <summary>The limit on the hash trees of all replicas.</summary>
    public long TreeBytes => SpareBytes / 12;

    /// <summary>The limit on the number of hints, whose index is in memory.</summary>
    public long MaxHints => IsStrict ? SpareBytes / 8 / HintBytes : long.MaxValue;

    private long SpareBytes => TotalBytes - IdleBytes;

    /// <summary>Returns what is left for the managed heap. An engine that is set too large exceeds the budget instead.</summary>
    public long HeapBytes(StorageSettings storage) => Math.Max(
        TotalBytes - RuntimeBytes - storage.CacheBytes - ((storage.Memtables + 1) * storage.MemtableBytes), TotalBytes * 2 / 5);

    public static MemoryBudget Read(SettingsReader reader) =>
        reader.BytesOrAuto(Path, MinBytes, MaxBytes) is { } bytes
            ? new MemoryBudget(bytes, IsStrict: true)
            : Automatic(ProcessMemory.Limit, ProcessMemory.Available, reader.IsStandalone);

    /// <param name="limit">The container's limit, or null if there is none.</param>
    /// <param name="machine">The machine's memory.</param>
    /// <param name="isStandalone">Whether the node has the process to itself.</param>
    public static MemoryBudget Automatic(long? limit, long machine, bool isStandalone) =>
        isStandalone && limit is { } bytes
            ? new MemoryBudget(Math.Max(bytes, MinBytes), IsStrict: true)
            : new MemoryBudget(
                Math.Clamp((limit ?? machine) / 4, MinBytes, isStandalone ? UnconfinedBytes : EmbeddedBytes), IsStrict: false);
}
