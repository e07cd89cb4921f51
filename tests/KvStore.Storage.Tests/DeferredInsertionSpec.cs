using KvStore.Storage.Commits;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests;

public sealed class DeferredInsertionSpec : IDisposable
{
    private static readonly byte[] A = [1], B = [2], C = [3];

    private readonly MemoryFileSystem _files = new();
    private readonly List<WriteCompletion> _completed = [];
    private ManualScheduler _jobs = new();

    public void Dispose() => _jobs.Dispose();

    [Theory]
    [InlineData(Durability.Group)]
    [InlineData(Durability.Interval)]
    public void A_batch_and_all_later_ones_stay_invisible_until_its_last_part_is_inserted(Durability durability)
    {
        using LsmStore store = Open(durability);
        WriteBatch batch = new WriteBatch().Put(A, A);
        DeferredInsertion early = batch.AppendDeferred(new WriteBatch().Put(B, A).Put(C, A));
        DeferredInsertion late = batch.Put(C, B).AppendDeferred(new WriteBatch().DeleteRange(B, C));
        store.Submit(batch, _completed.Add, out bool isComplete);
        store.Submit(new WriteBatch().Put(A, C), _completed.Add);
        Assert.True(early.TryRun());
        using StoreSnapshot before = store.Snapshot();
        Assert.False(isComplete);
        Assert.All(store.MultiGet([A, B, C]), Assert.Null);

        _jobs.RunAll();

        Assert.False(late.TryRun());
        Assert.Equal([5UL, 6UL], _completed.Where(one => one.IsDone).Select(one => one.Sequence.Value));
        Assert.Equal([C, null, B], store.MultiGet([A, B, C]));
        Assert.All(store.MultiGet([A, B, C], before), Assert.Null);
    }

    [Fact]
    public void An_older_version_that_is_inserted_last_does_not_hide_the_newer_one()
    {
        using LsmStore store = Open();
        DeferredInsertion older = Submit(store, A, B), newer = Submit(store, A, C);
        Assert.True(newer.TryRun() && older.TryRun());
        _jobs.RunAll();
        Assert.Equal(C, store.Get(A));
    }

    [Fact]
    public void A_blocking_write_a_sync_and_a_close_do_not_wait_for_an_author()
    {
        using LsmStore store = Open();
        Submit(store, A, A);
        store.Put(C, C);
        Assert.Equal(A, store.Get(A));
        Submit(store, A, B);
        store.Sync();
        Assert.Equal(B, store.Get(A));
        DeferredInsertion last = Submit(store, A, C);
        store.Dispose();
        Assert.False(last.TryRun());
        Assert.Equal(3, _completed.Count(one => one.IsDone));
    }

    [Fact]
    public void A_part_is_not_inserted_before_the_log_has_accepted_its_batch()
    {
        using LsmStore store = Open();
        var batch = new WriteBatch();
        DeferredInsertion part = batch.AppendDeferred(new WriteBatch().Put(A, new byte[1 << 20]));
        _files.CapacityBytes = 0;
        Assert.Equal(WriteStatus.DiskFull, store.Submit(batch, _completed.Add).Status);
        Assert.False(part.TryRun());

        _files.CapacityBytes = long.MaxValue;
        Assert.True(store.Submit(batch, _completed.Add, new WriteOptions { UsesReserve = true }).IsDone);
        Assert.True(part.TryRun());
        _jobs.RunAll();
        Assert.True(store.Contains(A));
    }

    [Fact]
    public void A_failed_insertion_stops_the_store_and_the_log_restores_the_whole_batch()
    {
        using (LsmStore store = Open())
        {
            WriteBatch batch = new WriteBatch().Put(A, A), records = new WriteBatch().Put(B, B);
            batch.AppendDeferred(records);
            store.Submit(batch, _completed.Add);
            records.Truncate(1, records.Bytes - 1);
            _jobs.RunAll();
            Assert.IsType<StoreFailedException>(Assert.Single(_completed).Failure);
            Assert.Null(store.Get(A));
        }

        using LsmStore reopened = Open();
        Assert.Equal([A, B], reopened.MultiGet([A, B]));
    }

    [Theory]
    [InlineData(Durability.Group)]
    [InlineData(Durability.Interval)]
    public Task Parallel_authors_keep_batches_atomic_and_ordered_across_flushes(Durability durability) => Race(durability, 300);

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(Durability.Group)]
    [InlineData(Durability.Interval)]
    public Task Parallel_authors_do_so_for_many_batches(Durability durability) => Race(durability, 6_000);

    /// <summary>Every batch sets all shared keys to its number, and adds a key of its own.</summary>
    private async Task Race(Durability durability, int batches)
    {
        const int Parts = 4, Shared = 96;
        var options = new EngineOptions { FileSystem = _files, Durability = durability, MemtableBytes = 256 << 10 };
        byte[][] keys = [.. Enumerable.Range(0, Shared).Select(i => (byte[])[1, .. new byte[i % 12], (byte)i])];
        using (LsmStore store = LsmStore.Open("/db", options))
        {
            var inFlight = new Queue<Task>();
            for (int number = 1; number <= batches; number++)
            {
                var batch = new WriteBatch();
                byte[] value = BitConverter.GetBytes(number);
                List<DeferredInsertion> parts = [.. keys.Append([2, .. value]).Chunk(Shared / Parts)
                    .Select(some => batch.AppendDeferred(some.Aggregate(new WriteBatch(), (all, key) => all.Put(key, value))))];
                Task<WriteResult> written = store.WriteAsync(batch);
                if (written.IsCompleted && !(await written).IsDone)
                    store.Write(batch);
                inFlight.Enqueue(Task.WhenAll([.. parts.Select(part => Task.Run(part.TryRun)), Check(store, written, number)]));
                if (inFlight.Count > 8)
                    await inFlight.Dequeue();
            }

            await Task.WhenAll(inFlight);
        }

        using LsmStore reopened = LsmStore.Open("/db", options);
        await Check(reopened, Task.CompletedTask, batches);
        Assert.All(Enumerable.Range(1, batches), number => Assert.True(reopened.Contains([2, .. BitConverter.GetBytes(number)])));
        Assert.Empty(reopened.Verify());

        async Task Check(LsmStore store, Task written, int least)
        {
            await written;
            using StoreSnapshot snapshot = store.Snapshot();
            int seen = Assert.Single(store.MultiGet(keys, snapshot).Select(value => BitConverter.ToInt32(value)).Distinct());
            Assert.Equal((ulong)seen * (Shared + 1), snapshot.Sequence.Value);
            Assert.InRange(seen, least, batches);
        }
    }

    private LsmStore Open(Durability durability = Durability.Group) => LsmStore.Open("/db", new EngineOptions
    {
        FileSystem = _files, Scheduler = () => _jobs = new ManualScheduler(), Durability = durability, MemtableBytes = 64 << 10,
    });

    private DeferredInsertion Submit(LsmStore store, byte[] key, byte[] value)
    {
        var batch = new WriteBatch();
        DeferredInsertion part = batch.AppendDeferred(new WriteBatch().Put(key, value));
        Assert.True(store.Submit(batch, _completed.Add).IsDone);
        return part;
    }
}
