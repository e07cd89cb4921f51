using KvStore.Backups.Full;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>A reader gets every write after its checkpoint, or learns that it cannot. It never makes a write fail.</summary>
public sealed class LogRetentionSpec : IDisposable
{
    /// <summary>The limit has room for four segments.</summary>
    private readonly LoggedNode _node = new(limit: 300 << 10);

    public void Dispose() => _node.Dispose();

    [Fact]
    public void Only_synced_batches_are_read()
    {
        var start = _node.Take().Sequence;
        _node.Put("k", bytes: 100 << 10);
        Assert.Equal("", _node.KeysAfter(start));
        var seal = _node.Seal();
        Assert.Equal("k", _node.KeysAfter(start));
        Assert.Null(_node.KeysAfter(seal.Sequence + 1));
    }

    [Fact]
    public void Segments_are_kept_until_all_readers_have_released_them()
    {
        var first = _node.Take().Sequence;
        _node.PutAndFlush("k");
        var second = _node.Take("once", LogUse.Once).Sequence;
        _node.PutAndFlush("l");
        _node.Take();
        Assert.Equal("k l", _node.KeysAfter(first));
        _node.Log.Release("a", _node.Seal().Sequence);
        Assert.Null(_node.KeysAfter(first));
        Assert.Equal("l", _node.KeysAfter(second, reader: "once"));
        _node.Log.Drop("once");
        Assert.Equal(0, _node.Log.RetainedBytes);
        Assert.InRange(Names(".log").Length, 1, 2);
    }

    [Fact]
    public void An_ingested_table_is_read_in_its_place_even_after_its_compaction_and_a_refused_one_is_not()
    {
        var start = _node.Take().Sequence;
        _node.Put("k");
        Assert.True(_node.Ingest("t", "u"));
        Assert.False(_node.Ingest("j", "l"));
        _node.Put("t");
        _node.Data.Store.Compact();
        _node.PutAndFlush("z");
        Assert.Equal("k t u t z", _node.KeysAfter(start));
        _node.Log.Release("a", _node.Seal().Sequence);
        Assert.Empty(Names(".ingested").Concat(Names(".pending")));
    }

    [Fact]
    public void After_a_power_failure_at_any_step_the_log_has_exactly_what_the_store_has()
    {
        _node.Take();
        _node.PutAndFlush("old");
        var start = _node.Seal().Sequence;
        var disks = new List<MemoryFileSystem>();
        _node.Calls.Done = call =>
        {
            if (call.Changes) disks.Add(_node.Files.AfterCrash(new CrashPlan(0.5, 512, disks.Count)));
        };
        _node.Log.Release("a", start);
        _node.Put("k");
        _node.Ingest("t");
        _node.PutAndFlush("z");
        _node.Calls.Done = null;
        foreach (var disk in disks)
        {
            using var restarted = new LoggedNode(disk);
            var stored = "ktz".Where(key => restarted.Data.Store.Contains([(byte)key]));
            Assert.Equal(string.Join(' ', stored), restarted.KeysAfter(start));
        }
    }

    [Fact]
    public void Beyond_the_limit_only_the_slowest_reader_loses_its_log_and_is_still_reported()
    {
        var slow = _node.Take().Sequence;
        _node.Log.Release("a", slow, _node.Now, _node.Now);
        _node.PutAndFlush("k", "l");
        var fast = _node.Take("fast").Sequence;
        _node.PutAndFlush("m", "n");
        Assert.InRange(_node.Log.RetainedBytes, 1, 300 << 10);
        using var restarted = new LoggedNode(_node.AfterPowerFailure());
        Assert.Equal("m n", restarted.KeysAfter(fast, reader: "fast"));
        Assert.Equal(_node.Now, restarted.Data.Followers.Find("a")?.RestorableThrough);
        Assert.Equal("", restarted.KeysAfter(restarted.Take().Sequence));
        Assert.Null(restarted.KeysAfter(slow));
    }

    [Fact]
    public void A_full_disk_drops_the_log_instead_of_refusing_a_write()
    {
        var start = _node.Take().Sequence;
        _node.PutAndFlush("k", "l");
        _node.Files.CapacityBytes -= _node.Files.FreeBytes("/data");
        _node.Put("large", bytes: 100 << 10);
        Assert.False(_node.Data.Store.Statistics().DiskIsFull);
        Assert.Null(_node.KeysAfter(start));
    }

    [Fact]
    public void A_damaged_segment_is_not_skipped()
    {
        var start = _node.Take().Sequence;
        _node.PutAndFlush("k", "l", "m");
        _node.Log.Release("a", start);
        _node.Calls.Plan = call => call.Operation == FileOperation.Read ? Fault.IOError : Fault.None;
        Assert.Null(_node.KeysAfter(start));
        _node.Calls.Plan = null;
        _node.Files.FlipBit($"/data/{Names(".log")[1]}", 62 * 8);
        Assert.Null(_node.KeysAfter(start));
    }

    [Fact]
    public void Dropping_a_damaged_block_requires_a_new_checkpoint()
    {
        var start = _node.Take().Sequence;
        var store = _node.Data.Store;
        _node.PutAndFlush("k");
        _node.Files.FlipBit($"/data/{Names(".sst")[^1]}", 8);
        Assert.Throws<CorruptionException>(() => store.Get("k"u8));
        var table = Assert.Single(store.Repair.Damaged).Table;
        Assert.True(store.Repair.TryRewrite(table, store.Repair.Survey(table)));
        Assert.Null(_node.KeysAfter(start));
    }

    [Fact]
    public void A_one_off_reader_expires_and_readers_are_limited()
    {
        _node.Take();
        for (var i = 1; i < NodeLog.MaxReaders; i++) _node.Checkpoints.Drop(_node.Take($"once-{i}", LogUse.Once).Id);
        Assert.Throws<BackupException>(() => _node.Take("more"));
        _node.Now += NodeCheckpoints.Lease;
        _node.Checkpoints.Drop("none");
        Assert.Equal("a", Assert.Single(_node.Log.Readers));
        Assert.Single(_node.Data.Followers.All);
    }

    [Fact]
    public void A_truncated_piece_is_refused()
    {
        var start = _node.Take().Sequence;
        var bytes = _node.Log.Read("a", start, _node.Seal().Sequence, maxBytes: 1)!.Bytes;
        for (var length = 1; length < bytes.Length; length++)
            Assert.Throws<BackupException>(() => LogEntries.In(bytes[..length]).ToList());
    }

    private string[] Names(string suffix) =>
        [.. _node.Files.List("/data").Where(name => name.EndsWith(suffix, StringComparison.Ordinal)).Order()];
}
