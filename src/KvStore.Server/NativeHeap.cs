using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Server;

/// <summary>
/// Makes glibc's allocator return freed memory (mallopt(3)). The engine allocates its memtables and cached blocks there. By
/// default, each of many arenas keeps the peak of what its threads have used, so a node under steady load keeps growing.
/// </summary>
internal static partial class NativeHeap
{
    private const int MmapThreshold = -3, ArenaMax = -8;

    /// <summary>The initial threshold. Setting it stops the allocator from raising it to the largest block freed.</summary>
    private const int LargeBytes = 128 * 1024;

    public static void LimitRetention()
    {
        if (!Platform.UsesLinuxCalls) return;
        try
        {
            _ = SetOption(MmapThreshold, LargeBytes);
            _ = SetOption(ArenaMax, Math.Max(2, Environment.ProcessorCount / 2));
        }
        catch (EntryPointNotFoundException)
        {
            // musl has neither arenas nor a rising threshold.
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);
}
