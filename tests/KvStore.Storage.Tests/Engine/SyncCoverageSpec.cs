using System.Text;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tests.Crashes;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Tests which writes a sync covers while other writes continue.</summary>
public sealed class SyncCoverageSpec : IDisposable
{
    private const string Home = "/store";
    private readonly MemoryFileSystem _memory = new();
    private readonly ManualScheduler _scheduler = new();
    private readonly List<string> _acknowledged = [];

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Records_appended_during_a_sync_are_durable_before_they_are_acknowledged()
    {
        var files = new FaultyFileSystem(_memory);
        using LsmStore store = LsmStore.Open(Home, SmallWorkload.Options(files, _scheduler));
        _scheduler.RunAll();
        var segments = new HashSet<string>();
        var crashes = new List<(int Acknowledged, MemoryFileSystem Left)>();
        int submitted = 0;
        files.Done = call =>
        {
            if (call.Operation == FileOperation.Write && IsLog(call.Path))
                segments.Add(call.Path);
            if (call.Operation != FileOperation.Sync || !IsLog(call.Path) || segments.Count != 1)
                return;
            // The disk has completed the sync, but the thread has not resumed yet.
            while (segments.Count == 1)
                Submit();
            Submit();
        };
        Submit();
        _scheduler.RunAll();
        Assert.Equal(submitted, _acknowledged.Count);
        foreach ((int acknowledged, MemoryFileSystem left) in crashes)
        {
            using LsmStore again = LsmStore.Open(Home, SmallWorkload.Options(left, new ManualScheduler()));
            Assert.All(_acknowledged.Take(acknowledged), key => Assert.NotNull(again.Get(Encoding.ASCII.GetBytes(key))));
        }

        void Submit()
        {
            string key = $"key{submitted++}";
            store.Submit(new WriteBatch().Put(Encoding.ASCII.GetBytes(key), new byte[500]), completion =>
            {
                Assert.True(completion.IsDone);
                _acknowledged.Add(key);
                crashes.Add((_acknowledged.Count, _memory.AfterCrash(new CrashPlan(0, 512, 1))));
            }).ThrowIfRefused();
        }
    }

    [Fact]
    public void The_end_record_of_a_full_segment_is_synced_although_all_its_writes_are_durable()
    {
        var files = new FaultyFileSystem(_memory);
        using LsmStore store = LsmStore.Open(Home, SmallWorkload.Options(files, _scheduler));
        var calls = new List<FileCall>();
        files.Done = calls.Add;
        store.Put("a"u8, "1"u8).ThrowIfRefused();
        string segment = calls.Single(call => call.Operation == FileOperation.Sync).Path;
        calls.Clear();

        store.Flush();

        Assert.Contains(calls, call => call.Operation == FileOperation.Sync && call.Path == segment);
    }

    [Fact]
    public void No_sync_uses_the_log_of_a_closed_store_although_a_late_flush_has_ended_a_segment()
    {
        var files = new FaultyFileSystem(_memory);
        using LsmStore store = LsmStore.Open(Home, SmallWorkload.Options(files, _scheduler));
        Exception? ofFlush = null;

        // Closing invokes the callback after its last sync.
        store.Submit(new WriteBatch().Put("a"u8, "1"u8), _ => ofFlush = Record.Exception(store.Flush)).ThrowIfRefused();
        store.Dispose();
        var calls = new List<FileCall>();
        files.Done = calls.Add;
        store.Sync();

        Assert.IsType<ObjectDisposedException>(ofFlush);
        Assert.Empty(calls);
    }

    private static bool IsLog(string path) => path.EndsWith(".log", StringComparison.Ordinal);
}
