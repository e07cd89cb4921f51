using KvStore.Backups.Full;
using KvStore.Storage;

namespace KvStore.Data.Tests;

/// <summary>Marks and seals divide a node's commit log by causality, whatever its wall clock does.</summary>
public sealed class CutMarksSpec : IDisposable
{
    private readonly LoggedNode _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public void An_effect_is_never_cut_before_its_cause_and_stamps_keep_their_rate_an_hour_ahead()
    {
        using var ahead = new LoggedNode(hoursAhead: 1);
        var start = _node.Take().Sequence;
        ahead.Put("prepare");
        var cause = CutMark.LastOf(ahead.Data.Store)!.Value.Stamp;
        _node.Data.Marks.Adopt(ahead.Data.Marks.Stamp());
        _node.Put("commit");
        _node.Now += TimeSpan.FromMilliseconds(1);
        _node.Put("later");
        Assert.Equal(new CutMark(cause + 1000, _node.Now), CutMark.LastOf(_node.Data.Store));
        _node.Seal();
        Assert.Equal("", _node.KeysAfter(start, cause - 1));
        Assert.Equal("commit", _node.KeysAfter(start, cause));
    }

    [Fact]
    public void Stamps_keep_their_rate_after_the_wall_clock_steps_back()
    {
        var before = _node.Data.Marks.Stamp();
        _node.Now -= TimeSpan.FromHours(1);
        Assert.Equal(before, _node.Data.Marks.Stamp());
        _node.Now += TimeSpan.FromSeconds(1);
        Assert.Equal(before + 1_000_000, _node.Data.Marks.Stamp());
    }

    [Fact]
    public void A_seal_holds_after_a_power_failure_and_a_start_with_an_earlier_clock()
    {
        var start = _node.Take();
        _node.Put("before");
        _node.Log.Seal(start.Stamp);
        using var restarted = new LoggedNode(_node.AfterPowerFailure(), hoursAhead: -1, begins: false);
        restarted.Put("after");
        restarted.Seal();
        Assert.Equal("before", restarted.KeysAfter(start.Sequence, start.Stamp));
        Assert.Equal("before after", restarted.KeysAfter(start.Sequence));
    }

    [Fact]
    public void Every_way_of_writing_logs_a_mark()
    {
        var store = _node.Data.Store;
        var batch = new WriteBatch().Put("k"u8, []);
        Action[] writes =
        [
            () => store.Write(batch), () => store.Submit(batch, _ => { }, new WriteOptions { UsesReserve = true }),
            () => store.DeleteRange("a"u8, "b"u8), () => _node.Ingest("t"), _node.Data.MarkCleanStop,
        ];
        foreach (var write in writes)
        {
            _node.Now += TimeSpan.FromSeconds(1);
            write();
            store.Sync();
            Assert.Equal(_node.Now, CutMark.LastOf(store)?.Time);
        }
    }

    [Fact]
    public void A_checkpoint_serves_no_cut_below_its_writes()
    {
        _node.Data.Marks.Adopt(_node.Data.Marks.Stamp() + 5_000_000);
        _node.Put("k");
        Assert.Equal(CutMark.LastOf(_node.Data.Store)!.Value.Stamp, _node.Take().Stamp);
    }

    [Fact]
    public void Messages_alone_write_nothing()
    {
        var calls = _node.Calls.Calls;
        _node.Now += TimeSpan.FromSeconds(1);
        _node.Data.Marks.Adopt(_node.Data.Marks.Stamp() + 1);
        Assert.Equal(calls, _node.Calls.Calls);
    }

    [Fact]
    public void An_earlier_cluster_version_has_no_marks_readers_or_seals()
    {
        using var old = new LoggedNode(begins: false);
        old.Put("k");
        Assert.Equal(0, old.Take().Stamp);
        Assert.Throws<BackupException>(() => old.Log.Seal(1));
        Assert.Null(CutMark.LastOf(old.Data.Store));
        Assert.Empty(old.Log.Readers);
    }

    [Theory]
    [InlineData(-1L)]
    [InlineData(long.MaxValue)]
    public void An_impossible_stamp_is_not_sealed(long stamp) => Assert.Throws<BackupException>(() => _node.Log.Seal(stamp));
}
