using System.Runtime.InteropServices;

namespace KvStore.Benchmarks.Capacity;

/// <summary>
/// Evicts table files from the kernel's page cache until it is disposed of. Otherwise the machine's free memory would serve the
/// reads that the nodes' own caches miss.
/// </summary>
internal sealed partial class PageCache : IDisposable
{
    private const int DontNeed = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly Timer _timer;

    public PageCache(Func<IEnumerable<FileInfo>> tables) => _timer = new Timer(_ => Evict(tables()), null, default, Interval);

    public void Dispose() => _timer.DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Evicts files once. The kernel keeps the pages that are not yet synced.</summary>
    public static void Evict(IEnumerable<FileInfo> tables)
    {
        foreach (var table in tables)
        {
            try
            {
                using var file = File.OpenHandle(table.FullName, share: FileShare.ReadWrite | FileShare.Delete);
                _ = Advise((int)file.DangerousGetHandle(), 0, 0, DontNeed);
            }
            catch (FileNotFoundException)
            {
                // A compaction has deleted it.
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(int descriptor, long offset, long length, int advice);
}
