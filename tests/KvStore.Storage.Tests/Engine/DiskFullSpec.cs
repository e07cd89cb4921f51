using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

public class DiskFullSpec
{
    private const string Home = "/store";

    [Fact]
    public void On_a_full_disk_reads_and_deletes_work_and_writes_come_back_with_the_space()
    {
        var files = new MemoryFileSystem { CapacityBytes = 400 << 10 };
        var scheduler = new ManualScheduler();
        using LsmStore store = LsmStore.Open(Home, new EngineOptions
        {
            FileSystem = files,
            Scheduler = () => scheduler,
            MemtableBytes = 16 << 10,
            LevelBaseBytes = 64 << 10,
            TargetTableBytes = 16 << 10,
            ReserveBytes = 96 << 10,
            BlockCacheBytes = 0,
        });
        int written = 0;
        WriteResult result;
        while ((result = store.Put(BitConverter.GetBytes(written), new byte[500])).IsDone)
        {
            written++;
            scheduler.RunAll();
        }

        Assert.Equal(WriteStatus.DiskFull, result.Status);
        Assert.Throws<WriteRefusedException>(() => result.ThrowIfRefused());
        Assert.True(store.Statistics().DiskIsFull);
        for (int i = 0; i < written; i++)
            Assert.NotNull(store.Get(BitConverter.GetBytes(i)));
        Assert.Null(store.Get(BitConverter.GetBytes(written)));

        Assert.Equal(WriteStatus.DiskFull, store.Put("tombstone"u8, "x"u8).Status);
        Assert.True(store.Put("tombstone"u8, "x"u8, new WriteOptions { UsesReserve = true }).IsDone);
        Assert.True(store.Delete(BitConverter.GetBytes(0)).IsDone);
        Assert.Null(store.Get(BitConverter.GetBytes(0)));
        Assert.Null(store.Failure);

        files.CapacityBytes = 4 << 20;
        for (int i = 0; i < 5; i++)
        {
            scheduler.Advance(TimeSpan.FromSeconds(1));
            scheduler.RunAll();
        }

        Assert.False(store.Statistics().DiskIsFull);
        Assert.True(store.Put("back"u8, "again"u8).IsDone);
        Assert.Empty(store.Verify());
    }

    [Fact]
    public void A_store_whose_disk_others_have_filled_opens_in_the_space_that_it_reserved()
    {
        var files = new MemoryFileSystem { CapacityBytes = 8 << 20 };
        using (LsmStore store = Open(files, new ManualScheduler(), reserve: 2 << 20))
            store.Put("a"u8, "1"u8).ThrowIfRefused();
        files.CapacityBytes -= files.FreeBytes(Home);
        using LsmStore again = Open(files, new ManualScheduler(), reserve: 2 << 20);
        Assert.Equal("1"u8.ToArray(), again.Get("a"u8));
        Assert.Equal(WriteStatus.DiskFull, again.Put("b"u8, "1"u8).Status);
        Assert.True(again.Delete("a"u8).IsDone);
    }

    [Fact]
    public void A_reserve_that_a_power_failure_has_left_empty_is_made_again()
    {
        var files = new MemoryFileSystem();
        Open(files, new ManualScheduler(), reserve: 2 << 20).Dispose();
        files.Put($"{Home}/RESERVE", []);
        using LsmStore again = Open(files, new ManualScheduler(), reserve: 2 << 20);
        Assert.Equal(2 << 20, files.LengthOf($"{Home}/RESERVE"));
    }

    [Fact]
    public void A_store_opens_in_its_reserve_under_a_quota_that_the_free_space_does_not_show()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem());
        using (LsmStore store = Open(files, new ManualScheduler(), reserve: 2 << 20))
            store.Put("a"u8, "1"u8).ThrowIfRefused();
        files.Plan = call => call.Operation == FileOperation.Allocate
            || (call.Operation == FileOperation.Write && files.Exists($"{Home}/RESERVE")) ? Fault.NoSpace : Fault.None;
        using LsmStore again = Open(files, new ManualScheduler(), reserve: 2 << 20);
        Assert.Equal("1"u8.ToArray(), again.Get("a"u8));
        Assert.True(again.Delete("a"u8).IsDone);
    }

    [Fact]
    public void Attempts_to_open_without_space_leave_no_files_behind()
    {
        var files = new FaultyFileSystem(new MemoryFileSystem { HasWindowsRules = true });
        using (LsmStore store = Open(files, new ManualScheduler(), reserve: 0))
            store.Put("a"u8, "1"u8).ThrowIfRefused();
        foreach (string suffix in (string[])[".tmp", ".log"])
        {
            files.Plan = call => call.Operation == FileOperation.Write && call.Path.EndsWith(suffix, StringComparison.Ordinal)
                ? Fault.NoSpace
                : Fault.None;
            Assert.Throws<DiskFullException>(() => Open(files, new ManualScheduler(), reserve: 0));
            int count = files.List(Home).Count;
            Assert.Throws<DiskFullException>(() => Open(files, new ManualScheduler(), reserve: 0));
            // Under these rules, a deleted file is listed until it is closed.
            Assert.Equal(count, files.List(Home).Count);
        }
    }

    [Fact]
    public void A_compaction_that_finds_no_space_is_tried_again_after_a_pause_and_not_at_once()
    {
        var memory = new MemoryFileSystem();
        var files = new FaultyFileSystem(memory);
        var scheduler = new ManualScheduler();
        using LsmStore store = Open(files, scheduler, reserve: 0);
        int made = 0;
        files.Plan = call =>
            call.Operation == FileOperation.Create && call.Path.EndsWith(".sst", StringComparison.Ordinal) && ++made > 4
                ? Fault.NoSpace
                : Fault.None;
        for (int i = 0; i < 4; i++)
        {
            store.Put("a"u8, BitConverter.GetBytes(i)).ThrowIfRefused();
            store.Flush();
        }

        scheduler.RunAll();
        Assert.Equal(5, made);
    }

    private static LsmStore Open(IFileSystem files, ManualScheduler scheduler, long reserve) =>
        LsmStore.Open(Home, new EngineOptions
        {
            FileSystem = files,
            Scheduler = () => scheduler,
            MemtableBytes = 16 << 10,
            ReserveBytes = reserve,
            BlockCacheBytes = 0,
        });
}
