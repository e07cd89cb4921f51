using System.Buffers.Binary;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Tests that the space of deleted and overwritten data is freed without further writes.</summary>
public sealed class ReclaimSpec : IDisposable
{
    private const int Keys = 2000;
    private readonly MemoryFileSystem _files = new();
    private ManualScheduler _scheduler = new();
    private LsmStore _store;

    public ReclaimSpec()
    {
        _store = Open();
        PutAll(1000);
        _store.Compact();
        PassMinute();
        Full = TableBytes;
    }

    private long Full { get; }

    private long TableBytes => _store.Statistics().Levels.Sum(level => level.Bytes);

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("one range")]
    [InlineData("many ranges")]
    [InlineData("each key")]
    [InlineData("smaller values")]
    public void An_idle_store_frees_its_garbage_within_a_minute(string how)
    {
        for (int i = 0; i < Keys; i++)
        {
            WriteResult result = how switch
            {
                "one range" when i == 0 => _store.DeleteRange(Key(1), Key(Keys)),
                "many ranges" when i % 20 == 0 => _store.DeleteRange(Key(Math.Max(i, 1)), Key(i + 20)),
                "each key" when i > 0 => _store.Delete(Key(i)),
                "smaller values" when i > 0 => _store.Put(Key(i), "x"u8),
                _ => default,
            };
            Assert.True(result.IsDone);
        }

        Assert.Equal(Full, TableBytes);
        PassMinute();

        Assert.InRange(TableBytes, 1, Full / 20);
        Assert.Equal(1000, _store.Get(Key(0))!.Length);
        Assert.Equal(how == "smaller values" ? "x"u8.ToArray() : null, _store.Get(Key(Keys - 1)));
    }

    [Fact]
    public void The_estimates_after_small_writes_do_not_read_the_tables_again()
    {
        _store.Dispose();
        _scheduler = new ManualScheduler();
        var files = new FaultyFileSystem(_files);
        _store = LsmStore.Open(
            "/other", new EngineOptions { FileSystem = files, Scheduler = () => _scheduler, IndexPartitionSize = 64 });
        PutAll(1000);
        _store.Compact();
        PassMinute(eachSecond: () => _store.Put("heartbeat"u8, []).ThrowIfRefused());
        int reads = 0;
        files.Done = call => reads += call.Operation == FileOperation.Read ? 1 : 0;

        PassMinute(eachSecond: () => _store.Put("heartbeat"u8, []).ThrowIfRefused());

        Assert.Equal(0, reads);
    }

    [Fact]
    public void A_little_garbage_is_not_worth_a_rewrite()
    {
        long compactions = _store.Statistics().Compactions;
        for (int i = 0; i < Keys; i += 10)
            _store.Delete(Key(i));
        PassMinute();
        Assert.Equal((Full, compactions), (TableBytes, _store.Statistics().Compactions));
    }

    [Fact]
    public void A_requested_compaction_frees_any_garbage_and_ends_although_writes_go_on()
    {
        for (int i = 0; i < Keys; i += 10)
            _store.Delete(Key(i));
        _store.StartCompaction();
        Assert.Equal(Full, _store.Statistics().CompactionRemainingBytes);
        for (int step = 0; _store.Statistics().CompactionRemainingBytes is not null; step++)
        {
            Assert.InRange(step, 0, 200);
            _store.Put(Key(1), "x"u8);
            Assert.True(_scheduler.RunOne());
        }

        Assert.InRange(TableBytes, Full * 85 / 100, Full * 91 / 100);
    }

    [Fact]
    public void A_requested_compaction_leaves_a_deleted_key_in_no_file()
    {
        _store.Put(Key(1), new byte[1000]);
        _store.Put("secret"u8, "x"u8);
        _store.Flush();
        _scheduler.RunAll();
        _store.Delete("secret"u8);
        _store.StartCompaction();
        while (_store.Statistics().CompactionRemainingBytes is not null)
            Assert.True(_scheduler.RunOne());

        Assert.All(_files.List("/store"), name =>
        {
            using IRandomAccessFile file = _files.OpenRead($"/store/{name}");
            var bytes = new byte[file.Length];
            Assert.Equal(-1, bytes.AsSpan(0, file.Read(0, bytes)).IndexOf("secret"u8));
        });
    }

    [Fact]
    public void A_requested_compaction_ends_at_a_corrupt_table()
    {
        string table = _files.List("/store").First(name => name.EndsWith(".sst", StringComparison.Ordinal));
        _files.FlipBit($"/store/{table}", 100);
        _store.StartCompaction();
        _scheduler.RunAll();
        Assert.Single(_store.Statistics().Damage);
        Assert.True(_store.Statistics().CompactionWasAbandoned);
        Assert.Null(_store.Statistics().CompactionRemainingBytes);
    }

    [Fact]
    public void Space_that_a_snapshot_holds_is_freed_after_its_release()
    {
        using (StoreSnapshot snapshot = _store.Snapshot())
        {
            PutAll(1);
            // This puts both versions of each key into the deepest level, where no other compaction would reach them.
            _store.Compact();
            long compactions = _store.Statistics().Compactions;
            PassMinute();
            Assert.Equal(compactions, _store.Statistics().Compactions);
            Assert.Equal(1000, _store.Get(Key(7), snapshot)!.Length);
        }

        PassMinute();
        Assert.InRange(TableBytes, 1, Full / 20);
    }

    [Fact]
    public void Garbage_from_before_a_restart_is_freed()
    {
        _store.DeleteRange(Key(0), Key(Keys));
        _store.Dispose();
        _scheduler = new ManualScheduler();
        _store = Open();
        PassMinute();
        Assert.Equal(0, TableBytes);
    }

    [Fact]
    public void Garbage_is_freed_while_writes_trickle_in()
    {
        _store.DeleteRange(Key(0), Key(Keys));
        PassMinute(() => _store.Put(Key(1), "x"u8));
        Assert.InRange(TableBytes, 0, Full / 20);
    }

    [Fact]
    public void A_full_disk_accepts_writes_again_after_its_data_is_deleted()
    {
        _files.CapacityBytes = Full + (2 << 20);
        int next = Keys;
        while (_store.Put(Key(next++), new byte[1000]).IsDone)
            _scheduler.RunAll();
        PassMinute();
        Assert.True(_store.Statistics().DiskIsFull);

        for (int i = 0; i < next; i += 20)
            Assert.True(_store.DeleteRange(Key(i), Key(i + 19)).IsDone);
        PassMinute();

        Assert.True(_store.Put(Key(0), "x"u8).IsDone);
        Assert.NotNull(_store.Get(Key(19)));
    }

    [Fact]
    public void A_compaction_that_does_not_fit_is_not_started_and_is_abandoned_if_requested()
    {
        for (int i = 0; i < Keys; i += 2)
            _store.Put(Key(i), "x"u8);
        _store.Flush();
        _scheduler.RunAll();
        LeaveFree(10 << 10);
        long compactions = _store.Statistics().Compactions;
        PassMinute(() => Assert.False(_store.Statistics().DiskIsFull));
        Assert.Equal(compactions, _store.Statistics().Compactions);

        _store.StartCompaction();
        _scheduler.RunAll();
        Assert.True(_store.Statistics().CompactionWasAbandoned);
        Assert.Null(_store.Statistics().CompactionRemainingBytes);
        Assert.NotNull(_store.Get(Key(1)));
    }

    [Fact]
    public void Garbage_is_freed_without_a_write_once_the_disk_has_room_for_it()
    {
        for (int i = 0; i < Keys; i += 2)
            _store.Put(Key(i), "x"u8);
        _store.Flush();
        _scheduler.RunAll();
        LeaveFree(10 << 10);
        PassMinute();
        Assert.InRange(TableBytes, Full, 2 * Full);

        _files.CapacityBytes = 1 << 30;
        PassMinute();
        Assert.InRange(TableBytes, 1, Full * 6 / 10);
    }

    [Fact]
    public void A_requested_compaction_is_abandoned_if_other_programs_keep_the_disk_full()
    {
        PutAll(100);
        _scheduler.RunAll();
        LeaveFree(0);
        _store.StartCompaction();
        for (int step = 0; _store.Statistics().CompactionRemainingBytes is not null; step++)
        {
            Assert.InRange(step, 0, 1000);
            LeaveFree(0);
            if (!_scheduler.RunOne())
                _scheduler.Advance(TimeSpan.FromMilliseconds(200));
        }

        Assert.True(_store.Statistics().CompactionWasAbandoned);
        Assert.Equal(100, _store.Get(Key(1))!.Length);
    }

    [Fact]
    public void An_unchanged_store_sets_no_timer()
    {
        _scheduler.Advance(TimeSpan.FromHours(1));
        Assert.Equal(0, _scheduler.Pending);
    }

    private static byte[] Key(int number)
    {
        var key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }

    private LsmStore Open() => LsmStore.Open("/store", new EngineOptions
    {
        FileSystem = _files,
        Scheduler = () => _scheduler,
        MemtableBytes = 256 << 10,
        LevelBaseBytes = 512 << 10,
        TargetTableBytes = 128 << 10,
        ReserveBytes = 1 << 20,
    });

    private void LeaveFree(long bytes)
    {
        _files.CapacityBytes = 1 << 30;
        _files.CapacityBytes -= _files.FreeBytes("/store") - bytes;
    }

    private void PutAll(int valueBytes)
    {
        for (int i = 0; i < Keys; i++)
            _store.Put(Key(i * 7 % Keys), new byte[valueBytes]).ThrowIfRefused();
    }

    private void PassMinute(Action? eachSecond = null)
    {
        for (int second = 0; second < 60; second++)
        {
            eachSecond?.Invoke();
            _scheduler.Advance(TimeSpan.FromSeconds(1));
            _scheduler.RunAll();
        }
    }
}
