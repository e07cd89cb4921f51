using System.Text;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Compactions;

/// <summary>Scans that keep stepping over deleted entries get those entries compacted.</summary>
public sealed class DeadRangeSpec : IDisposable
{
    private const int Deleted = 5000;

    private readonly ManualScheduler _scheduler = new();
    private readonly LsmStore _store;

    public DeadRangeSpec()
    {
        var options = new EngineOptions
        {
            FileSystem = new MemoryFileSystem(),
            Scheduler = () => _scheduler,
            MemtableBytes = 4 << 20,
        };
        _store = LsmStore.Open("/store", options);
        for (int i = 0; i <= Deleted; i++)
            _store.Put(KeyOf(i), "job"u8);
        _store.Flush();
    }

    public void Dispose()
    {
        _store.Dispose();
        _scheduler.Dispose();
    }

    [Fact]
    public void The_blocks_of_a_replaced_table_leave_the_cache()
    {
        Assert.NotNull(_store.Get(KeyOf(0)));
        Assert.NotEqual(0, _store.Statistics().BlockCacheBytes);
        _store.Delete(KeyOf(0));
        _store.Flush();

        _store.Compact();
        _scheduler.RunAll();

        Assert.Equal(0, _store.Statistics().BlockCacheBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_deleted_end_of_a_queue_is_compacted_once_scans_have_paid_for_it(bool isBackward)
    {
        int kept = isBackward ? 0 : Deleted;
        foreach (int i in Enumerable.Range(0, Deleted + 1).Where(i => i != kept))
            _store.Delete(KeyOf(i));

        Poll(isBackward, kept, times: 3);
        Assert.Equal(Deleted + 1, StoredEntries());
        Poll(isBackward, kept, times: 200);

        Assert.Equal(1, StoredEntries());
        Assert.Equal(1, _store.Statistics().Compactions);
    }

    [Fact]
    public void Scans_of_live_keys_start_no_work()
    {
        for (int i = 1; i < Deleted; i += 2)
            _store.Delete(KeyOf(i));

        for (int scan = 0; scan < 200; scan++)
        {
            using StoreIterator all = _store.NewIterator();
            int count = 0;
            for (all.SeekToFirst(); all.Valid; all.Next())
                count++;
            Assert.Equal((Deleted / 2) + 1, count);
        }

        _scheduler.RunAll();
        Assert.Equal(1, _store.Statistics().Flushes);
    }

    private static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"queue/{number:D6}");

    private long StoredEntries() => _store.Statistics().Levels.Sum(level => level.Entries);

    private void Poll(bool isBackward, int expected, int times)
    {
        for (int i = 0; i < times; i++)
        {
            using (StoreIterator head = _store.NewIterator())
            {
                if (isBackward)
                    head.SeekToLast();
                else
                    head.SeekToFirst();
                Assert.Equal(KeyOf(expected), head.Key.ToArray());
            }

            _scheduler.RunAll();
        }
    }
}
