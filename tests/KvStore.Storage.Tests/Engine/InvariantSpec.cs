using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Invariants;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Breaks preconditions on each kind of thread. The store stops, and reports a bug and no damage.</summary>
public sealed class InvariantSpec : IDisposable
{
    private static readonly byte[] A = [1], B = [2];

    private readonly ManualScheduler _jobs = new();
    private readonly List<Exception> _bugs = [];
    private readonly List<WriteCompletion> _completed = [];
    private readonly LsmStore _store;
    private Action? _duringCompaction;

    public InvariantSpec() => _store = LsmStore.Open("/db", new EngineOptions
    {
        FileSystem = new MemoryFileSystem(),
        Scheduler = () => _jobs,
        Durability = Durability.Group,
        MemtableBytes = 64 << 10,
        OnBug = _bugs.Add,
        CompactionDelay = _ =>
        {
            _duringCompaction?.Invoke();
            return TimeSpan.Zero;
        },
    });

    public void Dispose()
    {
        _store.Dispose();
        _jobs.Dispose();
    }

    [Fact]
    public void A_writer_that_logs_a_deferred_part_twice_stops_the_store()
    {
        var batch = new WriteBatch();
        batch.AppendDeferred(new WriteBatch().Put(A, A));
        _store.Write(batch);

        Assert.Throws<StoreFailedException>(() => _store.Write(batch));

        AssertStoppedBy("logged only once");
    }

    [Fact]
    public void A_broken_precondition_stops_the_store_and_fails_waiting_writes_although_the_caller_catches_it()
    {
        _store.Submit(new WriteBatch().Put(A, A), _completed.Add);

        Assert.Throws<InvariantViolationException>(_store.Images.Close);

        _jobs.RunAll();
        Assert.IsType<StoreFailedException>(Assert.Single(_completed).Failure);
        AssertStoppedBy("only with their store");
    }

    [Fact]
    public void A_broken_precondition_on_the_commit_thread_stops_the_store_and_loses_no_callback()
    {
        _store.Submit(new WriteBatch().Put(A, A), _ => TruncateDeferredPart());
        _store.Submit(new WriteBatch().Put(B, B), _completed.Add);

        _jobs.RunAll();

        Assert.Single(_completed);
        AssertStoppedBy("not removed from its batch");
    }

    [Fact]
    public void A_compaction_that_breaks_a_precondition_is_not_repeated()
    {
        int attempts = 0;
        _duringCompaction = () =>
        {
            attempts++;
            TruncateDeferredPart();
        };
        _store.Put(A, A);
        _store.StartCompaction();

        _jobs.RunAll();
        _jobs.Advance(TimeSpan.FromMinutes(5));
        _jobs.RunAll();

        Assert.Equal(1, attempts);
        AssertStoppedBy("not removed from its batch");
    }

    [Fact]
    public void A_job_that_needs_the_gate_and_lacks_it_stops_the_store_and_not_its_thread()
    {
        using var jobs = new ManualScheduler();
        using var context = StoreContext.Create("/other", new EngineOptions { Scheduler = () => jobs });
        context.Enqueue(JobLane.Flush, () => new WaitingWriters(context).Join(new SequenceNumber(1)));

        jobs.RunAll();

        Assert.Contains("Join is called under", context.Health.Failure?.InnerException?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_current_set_of_tables_cannot_lose_its_last_pin()
    {
        var health = new StoreHealth();
        var pins = new TablePins(TableSet.Empty, health);

        Assert.Throws<InvariantViolationException>(() => pins.Unpin(pins.Current));

        Assert.NotNull(health.Failure);
    }

    private static void TruncateDeferredPart()
    {
        var batch = new WriteBatch();
        batch.AppendDeferred(new WriteBatch().Put(A, A));
        batch.Truncate(0, 0);
    }

    private void AssertStoppedBy(string invariant)
    {
        Exception bug = Assert.IsType<InvariantViolationException>(Assert.Single(_bugs));
        Assert.Contains(invariant, bug.Message, StringComparison.Ordinal);
        Assert.Same(bug, Assert.Throws<StoreFailedException>(() => _store.Put(B, A)).GetBaseException());
        Assert.Empty(_store.Repair.Damaged);
    }
}
