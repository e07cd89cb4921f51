using System.Buffers.Binary;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Tests a disk of 600 MiB with the default sizes of the engine, all divided by 128.</summary>
public sealed class NearlyFullDiskSpec : IDisposable
{
    private const string Home = "/store";
    private const int MemtableBytes = 512 << 10, ValueBytes = 2000;

    private readonly MemoryFileSystem _disk = new() { CapacityBytes = 4800 << 10 };
    private readonly FaultyFileSystem _files;
    private readonly ManualScheduler _scheduler = new();
    private readonly LsmStore _store;
    private readonly List<int> _written = [];
    private int _tablesBegun;
    private bool _refusesTables;

    public NearlyFullDiskSpec()
    {
        _files = new FaultyFileSystem(_disk) { Plan = Observe };
        _store = LsmStore.Open(Home, new EngineOptions
        {
            FileSystem = _files,
            Scheduler = () => _scheduler,
            MemtableBytes = MemtableBytes,
            LevelBaseBytes = 2 << 20,
            TargetTableBytes = 256 << 10,
            ReserveBytes = 512 << 10,
        });
    }

    private long TableBytes => _store.Statistics().Levels.Sum(level => level.Bytes);

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(4800)]
    [InlineData(6600)]
    [InlineData(9600)]
    public void A_disk_that_writes_have_filled_stays_full_and_is_left_alone(int kibibytes)
    {
        _disk.CapacityBytes = kibibytes << 10;
        Fill();
        Pass(seconds: 5);
        int begun = _tablesBegun;

        Pass(seconds: 60, () => Assert.Equal(WriteStatus.DiskFull, PutNext().Status));

        Assert.Equal(begun, _tablesBegun);
        Assert.InRange(TableBytes, _disk.CapacityBytes / 2, _disk.CapacityBytes);
    }

    [Theory]
    [InlineData("ranges", 75)]
    [InlineData("keys", 75)]
    [InlineData("ranges", 25)]
    [InlineData("keys", 25)]
    public void Deletes_make_room_on_a_full_disk_and_writes_then_stay_accepted(string how, int percent)
    {
        Fill();
        long before = _written.Count * ValueBytes;

        // Every table keeps some of its keys, so none can simply be dropped.
        Delete(how, percent);
        Pass(seconds: 20);

        Assert.InRange(TableBytes, 1, before * (100 - percent + 10) / 100);
        AssertKept(percent);
        Pass(seconds: 60, () => Assert.True(PutNext().IsDone));
    }

    [Fact]
    public void A_requested_compaction_frees_space_although_its_first_merge_does_not_fit()
    {
        Fill();
        long before = TableBytes;
        Delete("keys", percent: 75);

        _store.StartCompaction();
        _scheduler.RunAll();

        Assert.False(_store.Statistics().CompactionWasAbandoned);
        Assert.Null(_store.Statistics().CompactionRemainingBytes);
        Assert.InRange(TableBytes, 1, before * 40 / 100);
        AssertKept(percent: 75);
    }

    [Fact]
    public void A_compaction_that_cannot_fit_fails_without_filling_the_disk()
    {
        WriteTables(3);
        LeaveFree(200 << 10);
        int begun = _tablesBegun;

        Assert.Throws<DiskFullException>(() => _store.Compact());
        _store.StartCompaction();
        _scheduler.RunAll();

        Assert.True(_store.Statistics().CompactionWasAbandoned);
        Assert.Equal(begun, _tablesBegun);
        Assert.True(PutNext().IsDone);
    }

    [Fact]
    public void Making_room_keeps_what_a_snapshot_reads()
    {
        Fill();
        using StoreSnapshot snapshot = _store.Snapshot();
        Delete("ranges", percent: 75);

        _store.StartCompaction();
        _scheduler.RunAll();

        Assert.All(_written, number => Assert.NotNull(_store.Get(Key(number), snapshot)));
    }

    [Fact]
    public void Making_room_keeps_a_value_whose_delete_a_power_failure_could_lose()
    {
        WriteTables(2);
        Delete("keys", percent: 25);
        _store.Flush();
        _scheduler.RunAll();
        LeaveFree(600 << 10);
        int[] kept = [.. _written.Where(number => !IsDeleted(number, 25))];
        long before = TableBytes;

        _store.StartCompaction();
        foreach (int number in kept)
            _store.Delete(Key(number), new WriteOptions { Durability = Durability.None }).ThrowIfRefused();
        _scheduler.RunAll();

        Assert.InRange(TableBytes, before * 70 / 100, before * 85 / 100);
    }

    [Fact]
    public void A_compaction_that_was_held_back_runs_once_there_is_room_without_a_write()
    {
        WriteTables(7);
        LeaveFree(1200 << 10);
        WriteTables(1);
        Pass(seconds: 5);
        Assert.Equal(4, _store.Statistics().Levels[0].Tables);
        Assert.False(_store.Statistics().DiskIsFull);

        _disk.CapacityBytes = 1 << 30;
        Pass(seconds: 2);

        Assert.Equal(0, _store.Statistics().Levels[0].Tables);
    }

    [Fact]
    public void Small_tables_do_not_pile_up_in_level_0_while_it_cannot_move_down()
    {
        WriteTables(4);
        LeaveFree(1200 << 10);
        for (int round = 0; round < 30; round++)
        {
            // Tombstones make level 0 move down, however small it is.
            _store.Delete(Key(-1)).ThrowIfRefused();
            _store.Delete(Key(0)).ThrowIfRefused();
            _store.Flush();
            _scheduler.RunAll();
        }

        Assert.InRange(_store.Statistics().Levels[0].Tables, 1, 4);
    }

    [Fact]
    public void A_flush_that_does_not_fit_waits_for_space_and_a_checkpoint_fails_meanwhile()
    {
        for (int i = 0; i < 200; i++)
            PutNext().ThrowIfRefused();
        _scheduler.RunAll();
        _disk.Delete($"{Home}/RESERVE");
        LeaveFree(100 << 10);
        _store.StartCompaction();
        Pass(seconds: 2);
        int begun = _tablesBegun;

        Pass(seconds: 60);

        Assert.Equal(begun, _tablesBegun);
        Assert.Throws<DiskFullException>(() => _store.Checkpoint("/copy"));
        _disk.CapacityBytes = 1 << 30;
        Pass(seconds: 2);
        Assert.True(PutNext().IsDone);
        _store.Checkpoint("/copy");
    }

    [Fact]
    public void The_next_log_segment_does_not_take_the_space_of_the_flush()
    {
        for (int i = 0; i < 200; i++)
            PutNext().ThrowIfRefused();
        _scheduler.RunAll();
        LeaveFree(600 << 10);

        _store.Flush();

        Assert.False(_store.Statistics().DiskIsFull);
    }

    [Fact]
    public void Under_a_quota_that_the_free_space_does_not_show_compactions_back_off_and_writes_go_on()
    {
        WriteTables(3);
        for (int i = 0; i < 200; i++)
            PutNext().ThrowIfRefused();
        _store.Flush();
        _refusesTables = true;
        int begun = _tablesBegun;

        Pass(seconds: 120, () => Assert.True(PutNext().IsDone));

        Assert.InRange(_tablesBegun - begun, 1, 10);
    }

    [Fact]
    public void A_table_is_not_ingested_into_the_space_that_writes_and_deletes_need()
    {
        using TableIngestion table = _store.BeginIngestion();
        Assert.True(table.HasRoom);
        LeaveFree(600 << 10);
        Assert.False(table.HasRoom);
    }

    private static byte[] Key(int number)
    {
        var key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }

    private static bool IsDeleted(int number, int percent) => number % 100 < percent;

    private Fault Observe(FileCall call)
    {
        if (call.Operation != FileOperation.Create || !call.Path.EndsWith(".sst", StringComparison.Ordinal))
            return Fault.None;
        _tablesBegun++;
        return _refusesTables ? Fault.NoSpace : Fault.None;
    }

    /// <summary>Writes a new key. The keys are scattered, so that all flushed tables overlap.</summary>
    private WriteResult PutNext()
    {
        int number = _written.Count * 3697 % 10_000;
        WriteResult result = _store.Put(Key(number), new byte[ValueBytes]);
        if (result.IsDone)
            _written.Add(number);
        return result;
    }

    private void Fill()
    {
        while (PutNext().IsDone)
            _scheduler.RunAll();
    }

    private void WriteTables(int count)
    {
        if (_written.Count == 0)
            _disk.CapacityBytes = 1 << 30;
        for (int table = 0; table < count; table++)
        {
            for (int i = 0; i < 200; i++)
                PutNext().ThrowIfRefused();
            _store.Flush();
            _scheduler.RunAll();
        }
    }

    private void Delete(string how, int percent)
    {
        if (how == "keys")
        {
            foreach (int number in _written.Where(number => IsDeleted(number, percent)))
                _store.Delete(Key(number)).ThrowIfRefused();
            return;
        }

        for (int first = 0; first < 10_000; first += 100)
            _store.DeleteRange(Key(first), Key(first + percent)).ThrowIfRefused();
    }

    private void AssertKept(int percent) =>
        Assert.All(_written, number => Assert.Equal(!IsDeleted(number, percent), _store.Contains(Key(number))));

    private void LeaveFree(long bytes) => _disk.CapacityBytes -= _disk.FreeBytes(Home) - bytes;

    private void Pass(int seconds, Action? eachSecond = null)
    {
        for (int tick = 0; tick < 5 * seconds; tick++)
        {
            if (tick % 5 == 0)
                eachSecond?.Invoke();
            _scheduler.Advance(TimeSpan.FromMilliseconds(200));
            _scheduler.RunAll();
        }
    }
}
