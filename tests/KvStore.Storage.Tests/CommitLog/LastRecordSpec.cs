using KvStore.Storage.CommitLog;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.CommitLog;

/// <summary>A process is killed, and a byte of its last synced record is then damaged.</summary>
public sealed class LastRecordSpec : IDisposable
{
    private const string Home = "/store";

    private readonly MemoryFileSystem _files = new();
    private readonly ManualScheduler _scheduler = new();
    private readonly LsmStore _store;
    private string? _discardedTail;

    public LastRecordSpec()
    {
        _store = Open(_files, _scheduler);
        _store.Put("key"u8, "acknowledged"u8);
    }

    [Fact]
    public void A_record_that_nothing_vouches_for_is_discarded_and_reported()
    {
        using LsmStore reopened = Open(Damaged());
        Assert.Null(reopened.Get("key"u8));
        Assert.EndsWith(".log from offset 32", _discardedTail, StringComparison.Ordinal);
    }

    [Fact]
    public void An_idle_log_vouches_for_its_last_sync()
    {
        _scheduler.Advance(LogSegments.VouchAfter);
        _scheduler.RunAll();
        Assert.Throws<CorruptionException>(() => Open(Damaged()));

        _store.Put("later"u8, "value"u8);
        using LsmStore reopened = Open(_files.Clone());
        Assert.NotNull(reopened.Get("later"u8));
        Assert.Null(_discardedTail);
    }

    public void Dispose()
    {
        _store.Dispose();
        _scheduler.Dispose();
    }

    private LsmStore Open(MemoryFileSystem files, ManualScheduler? scheduler = null) => LsmStore.Open(
        Home,
        new EngineOptions
        {
            FileSystem = files, Scheduler = () => scheduler ?? new ManualScheduler(), MemtableBytes = 1 << 20, ReserveBytes = 0,
            OnDiscardedTail = place => _discardedTail = place,
        });

    private MemoryFileSystem Damaged()
    {
        MemoryFileSystem files = _files.Clone();
        foreach (string name in files.List(Home).Where(name => name.EndsWith(".log", StringComparison.Ordinal)))
        {
            int offset = ManifestReader.ReadAll(files, $"{Home}/{name}").AsSpan().IndexOf("acknowledged"u8);
            for (int bit = 0; offset > 0 && bit < 8; bit++)
                files.FlipBit($"{Home}/{name}", (8 * offset) + bit);
        }

        return files;
    }
}
