namespace KvStore.Node.Settings;

/// <summary>The memory limits of this process, as the .NET runtime found them at its start.</summary>
internal static class ProcessMemory
{
    private const string HeapLimitName = "GCHeapHardLimit";

    /// <summary>The runtime's limit on the managed heap, or 0 for none.</summary>
    private static readonly long HeapLimit = GC.GetConfigurationVariables().GetValueOrDefault(HeapLimitName) as long? ?? 0;

    /// <summary>The memory of the container or the machine. The runtime reports only a percentage of it.</summary>
    public static long Physical { get; } = (GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes + 1) * 100
        / (GC.GetConfigurationVariables().GetValueOrDefault("GCHighMemPercent") is long percent and > 0 ? percent : 90);

    /// <summary>The limit on the whole process, or null.</summary>
    public static long? Limit { get; } = LimitOf(HeapLimit, Physical);

    /// <summary>The machine's memory, if there is no <see cref="Limit"/>.</summary>
    public static long Available { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>In a container, the heap's limit is three quarters of the memory, unless the operator has set it.</summary>
    public static long? LimitOf(long heapLimit, long physical) => heapLimit > 0 ? Math.Min(heapLimit / 3 * 4, physical) : null;

    /// <summary>Lowers the limit on the managed heap. The collector then works harder as the heap approaches it.</summary>
    public static void LimitHeap(long bytes)
    {
        if (bytes >= Available) return;
        AppContext.SetData(HeapLimitName, (ulong)bytes);
        GC.RefreshMemoryLimit();
    }
}
