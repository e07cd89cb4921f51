namespace KvStore.Server;

/// <summary>
/// Returns the unused memory of a limited managed heap before it reaches the limit. The limit counts committed memory, and the
/// workstation collector releases freed regions only gradually. An allocation at the limit can therefore fail although half of
/// the heap is free. Large values cause this, because they fill and free whole regions within milliseconds.
/// <para>Owned by its thread; not thread-safe.</para>
/// </summary>
/// <param name="limit">The limit on the managed heap, in bytes.</param>
internal sealed class HeapTrimmer(long limit)
{
    /// <summary>Above the rate at which a node allocates, so the heap cannot reach its limit between two checks.</summary>
    private const long BytesPerMillisecond = 4 << 20;

    private const long MaxMargin = 64 << 20;
    private const int LargeObjectHeap = 3;

    private readonly long _margin = Math.Min(limit / 4, MaxMargin);

    /// <summary>The least memory that has been committed since the last trim.</summary>
    private long _needed;

    public void Start() => new Thread(Run) { IsBackground = true, Name = "kv-heap" }.UnsafeStart();

    /// <summary>Returns whether to trim now. A trim pauses the node, so it must be likely to free much.</summary>
    /// <param name="committed">The committed memory of the whole heap.</param>
    /// <param name="large">The part of it that large objects use.</param>
    public bool ShouldTrim(long committed, long large)
    {
        _needed = Math.Min(_needed, committed);
        var isNearLimit = committed > limit - _margin;
        var hasUsedHalfOfRoom = committed > (_needed + limit) / 2;
        var hasLargeObjects = large > _margin / 2;
        return isNearLimit && hasUsedHalfOfRoom && hasLargeObjects;
    }

    public void OnTrimmed(long committed) => _needed = committed;

    private void Run()
    {
        while (true) Thread.Sleep((int)Math.Clamp(Check() / BytesPerMillisecond, 5, 1_000));
    }

    /// <summary>Trims the heap if that is due, and returns the room below the limit.</summary>
    private long Check()
    {
        try
        {
            // The runtime reports committed memory only as of the last collection, so what was allocated since is added.
            var last = GC.GetGCMemoryInfo();
            var growth = Math.Max(0, GC.GetTotalMemory(forceFullCollection: false) - last.HeapSizeBytes + last.FragmentedBytes);
            var committed = last.TotalCommittedBytes + growth;
            var large = last.GenerationInfo[LargeObjectHeap].SizeBeforeBytes + growth;
            if (!ShouldTrim(committed, large)) return limit - committed;

            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            OnTrimmed(GC.GetGCMemoryInfo().TotalCommittedBytes);
            return limit - _needed;
        }
        catch (OutOfMemoryException)
        {
            // The runtime's report is an object too. If it escaped, the exception would end the process.
            return 0;
        }
    }
}
