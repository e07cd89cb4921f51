using KvStore.Core.Identity;
using KvStore.Storage.Vfs;

namespace KvStore.Http.WebUi.Playing;

/// <summary>
/// Delays a node's syncs while the playground says so. It looks at the playground's folder only before a sync, and at most four
/// times a second. Owned by the node's file system; thread-safe.
/// <para>Invariant: it delays nothing unless cluster.json records this process as the node.</para>
/// </summary>
internal sealed class SlowDisk(PlayFolder folder, NodeId self, TimeProvider time)
{
    public static readonly TimeSpan LooksEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Long enough to make the node slow with the default settings, and too short to make it unready.</summary>
    private static readonly TimeSpan SyncDelay = TimeSpan.FromMilliseconds(400);

    private volatile Look? _last;

    public bool IsSlow
    {
        get
        {
            if (_last is { } last && time.GetElapsedTime(last.At) < LooksEvery) return last.IsSlow;
            var look = new Look(folder.HasSlowDisk(self) && folder.NodesAround(self) is not null, time.GetTimestamp());
            _last = look;
            return look.IsSlow;
        }
    }

    /// <summary>Returns the real file system with the delay added.</summary>
    public IFileSystem NewFileSystem()
    {
        // The engine runs this test only on the unwrapped file system.
        DurabilitySelfTest.Run(folder.Location);
        return new FaultyFileSystem(RealFileSystem.Instance) { Plan = Delay, WrapsReads = false };
    }

    private Fault Delay(FileCall call)
    {
#pragma warning disable RS0030 // A slow disk blocks its caller.
        if (call.Operation == FileOperation.Sync && IsSlow) Thread.Sleep(SyncDelay);
#pragma warning restore RS0030
        return Fault.None;
    }

    private sealed record Look(bool IsSlow, long At);
}
