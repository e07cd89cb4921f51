using System.Text;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>A node with only a data set in memory and a clock. It syncs and does background work only on request.</summary>
internal sealed class LoggedNode : TimeProvider, IDisposable
{
    private static readonly NodeId Id = new(1, 1);
    private static readonly Ring Alone = RingPlanner.Create(new ClusterId(1, 2), [RingMember.Of(Id, "n:1")], Ring.MinPartitions);

    private readonly ManualScheduler _scheduler = new();

    public LoggedNode(MemoryFileSystem? files = null, long limit = 1 << 30, int hoursAhead = 0, bool begins = true)
    {
        Files = files ?? new MemoryFileSystem();
        Calls = new FaultyFileSystem(Files);
        Now = new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.Zero).AddHours(hoursAhead);
        var options = new EngineOptions
        {
            FileSystem = Calls,
            Scheduler = () => _scheduler,
            MemtableBytes = 64 << 10,
            BlockCacheBytes = 0,
            ReserveBytes = 0,
            MaxRetainedBytes = limit,
            OnDamage = () => { },
        };
        Data = DataSet.Open("/data", options, Id, Id, freshBits: 7);
        Data.Marks.UseClock(GetUtcNow);
        if (begins) Data.Marks.Begin();
        Checkpoints = new NodeCheckpoints(Data, "/data", () => Alone, this, Files);
    }

    public MemoryFileSystem Files { get; }

    public FaultyFileSystem Calls { get; }

    public DateTimeOffset Now { get; set; }

    public DataSet Data { get; }

    public NodeCheckpoints Checkpoints { get; }

    public NodeLog Log => Checkpoints.Log;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Now;

    public override long GetTimestamp() => Now.Ticks;

    /// <summary>Returns a timer that never fires.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(static _ => { }, state, dueTime, period);

    public Checkpoint Take(string reader = "a", LogUse use = LogUse.Follow) => Checkpoints.Take(reader, false, use)!;

    public void Put(string key, int bytes = 1) => Data.Store
        .Put(Encoding.ASCII.GetBytes(key), new byte[bytes], new WriteOptions { Durability = Durability.None }).ThrowIfRefused();

    /// <summary>Writes each key to a segment of its own, and retires that.</summary>
    public void PutAndFlush(params string[] keys)
    {
        foreach (var key in keys)
        {
            Put(key);
            Data.Store.Flush();
            _scheduler.RunAll();
        }
    }

    /// <summary>Compacts everything, and deletes the old tables.</summary>
    public void Compact()
    {
        Data.Store.Compact();
        _scheduler.RunAll();
    }

    public bool Ingest(params string[] keys)
    {
        using var table = Data.Store.BeginIngestion();
        foreach (var key in keys) table.Add(Encoding.ASCII.GetBytes(key), [1]);
        table.Finish();
        return table.TryCommit(DataKeys.IngestionNotice(new PartitionId(0)), new WriteBatch());
    }

    public LogSeal Seal() => Log.Seal(Log.Position().Stamp);

    public MemoryFileSystem AfterPowerFailure() => Files.AfterCrash(new CrashPlan(0, 512, 1));

    /// <summary>Reads the log one batch at a time, and returns the test's keys in a cut. Null if the log was not kept.</summary>
    public string? KeysAfter(ulong after, long cut = long.MaxValue, string reader = "a")
    {
        var batch = new WriteBatch();
        var stamp = 0L;
        while (Log.Read(reader, after, ulong.MaxValue, maxBytes: 1) is { } piece)
        {
            if (piece.Bytes.IsEmpty) return KeysOf(batch);
            foreach (var entry in LogEntries.In(piece.Bytes))
            {
                Assert.Equal(after + 1, entry.First);
                Assert.False(entry.Mark?.Stamp <= stamp, "Marks must ascend.");
                after = entry.Last;
                stamp = entry.Mark?.Stamp ?? stamp;
                if (stamp <= cut) entry.AddTo(batch);
            }
            Assert.Equal(piece.Last, after);
        }
        return null;
    }

    public void Dispose()
    {
        Checkpoints.Dispose();
        Data.Dispose();
        _scheduler.Dispose();
    }

    private static string KeysOf(WriteBatch batch)
    {
        var keys = new List<string>();
        for (var rest = batch.Operations; Storage.CommitLog.Operations.TryRead(ref rest, out _, out var key, out _);)
            if (key[0] >= 'a') keys.Add(Encoding.ASCII.GetString(key));
        return string.Join(' ', keys);
    }
}
