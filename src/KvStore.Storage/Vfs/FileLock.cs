using Microsoft.Win32.SafeHandles;

namespace KvStore.Storage.Vfs;

/// <summary>
/// A held lock. Closing alone would release it late: on Windows at some later time, and elsewhere only when every forked child
/// has called exec. Thread-safe.
/// </summary>
internal sealed class FileLock(SafeFileHandle handle, Action unlock) : IDisposable
{
    private int _released;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _released, 1) != 0)
            return;
        unlock();
        handle.Dispose();
    }
}
