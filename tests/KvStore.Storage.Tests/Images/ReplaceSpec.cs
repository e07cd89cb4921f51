using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Inspection;
using KvStore.Storage.Repairs;
using KvStore.Storage.Tests.Model;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Images;

/// <summary>What a store holds after a range has been replaced with the image of another store.</summary>
public sealed class ReplaceSpec : IDisposable
{
    private const int Part = 3;
    private readonly ImageStore _source = new();
    private readonly ImageStore _target = new(options => options with { OnDamage = () => { } });

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public void An_image_is_the_range_at_the_time_of_the_export()
    {
        _source.Fill("deep", 60);
        _source.Deepen();
        _source.Fill("flushed", 40);
        _source.Settle();
        _source.Fill("unflushed", 20);
        List<KeyValuePair<byte[], byte[]>> expected = _source.Entries(Part);
        using RangeExport export = _source.Export(Part);
        _source.Fill("later", 80);
        _source.Delete(Part);
        _source.Store.Compact();
        _source.Scheduler.RunAll();
        export.Prepare("tree"u8.ToArray());

        using RangeImport import = _target.Receive(Part, ImageStore.ReadAll(export));
        Assert.Empty(_target.Entries());
        import.Commit();

        Assert.Equal("tree"u8.ToArray(), import.Attachment);
        StoreChecks.HoldsExactly(_target.Store, expected);
        export.Dispose();
        _source.Scheduler.RunAll();
        Assert.Empty(_source.Orphans);
    }

    [Fact]
    public void A_write_after_a_replacement_is_newer_than_the_imported_entries()
    {
        _source.Fill("foreign", 100);
        _target.Replace(Part, _source);
        _target.Crash();
        _target.AssertSameAs(_source, Part);

        _target.Store.Put(ImageStore.Key(Part, 99), "local"u8);
        _target.Store.Compact();
        _target.Crash();

        Assert.Equal("local", _target.Get(Part, 99));
    }

    [Fact]
    public void The_counter_passes_the_imported_entries_at_once()
    {
        _source.Fill("foreign", 100);
        _target.Replace(Part, _source);
        _target.Store.Put(ImageStore.Key(Part, 99), "local"u8);
        _target.Store.Compact();
        Assert.Equal("local", _target.Get(Part, 99));
        Assert.Equal("foreign", _target.Get(Part, 98));
    }

    [Fact]
    public void A_lost_skip_record_is_written_again()
    {
        _source.Fill("foreign", 100);
        _target.Replace(Part, _source);
        MemoryFileSystem files = _target.Files.Clone();
        foreach (string segment in files.List(ImageStore.Home).Where(name => Path.GetExtension(name) == ".log"))
            files.Delete($"{ImageStore.Home}/{segment}");

        using var opened = new ImageStore(files: files);

        opened.AssertSameAs(_source, Part);
    }

    [Fact]
    public void A_local_range_tombstone_does_not_hide_imported_entries()
    {
        _source.Fill("foreign", 10, Part);
        _target.Fill("local", 50);
        _target.Store.DeleteRange(ImageStore.Key(Part - 1, 25), ImageStore.Key(Part + 1, 25));
        _target.Settle();

        _target.Replace(Part, _source);

        _target.AssertSameAs(_source, Part);
        Assert.Equal(25, _target.Entries(Part - 1).Count);
        Assert.Equal(25, _target.Entries(Part + 1).Count);
    }

    [Fact]
    public void A_range_tombstone_alone_counts_as_something_in_the_range()
    {
        _source.Fill("foreign", 10, Part);
        _target.Fill("local", 50, 0, 7);
        _target.Delete(Part);
        _target.Replace(Part, _source);
        _target.Scheduler.Advance(TimeSpan.FromSeconds(15));
        _target.Settle();
        _target.AssertSameAs(_source, Part);
    }

    [Fact]
    public void Local_entries_do_not_return_from_the_commit_log()
    {
        _source.Fill("foreign", 10, Part);
        _target.Fill("local", 50);
        _target.Replace(Part, _source);
        _target.Crash();
        _target.AssertSameAs(_source, Part);
        Assert.Equal(50, _target.Entries(Part + 1).Count);
    }

    [Fact]
    public void A_running_compaction_does_not_put_local_entries_back()
    {
        _source.Fill("foreign", 10, Part);
        for (int i = 0; i < 4; i++)
        {
            _target.Fill("local", 50);
            _target.Store.Flush();
        }

        Assert.Equal(0, _target.Store.Statistics().Compactions);
        _target.Replace(Part, _source);
        Assert.Equal(1, _target.Store.Statistics().Compactions);
        _target.Scheduler.RunAll();
        _target.AssertSameAs(_source, Part);
    }

    [Fact]
    public void An_image_keeps_the_tombstones_that_hide_its_deep_entries_and_clips_them()
    {
        _source.Fill("deep", 100);
        _source.Deepen();
        _source.Store.Delete(ImageStore.Key(Part, 50));
        _source.Store.DeleteRange(ImageStore.Key(Part - 1, 0), ImageStore.Key(Part, 10));
        _source.Settle();
        _source.Store.Delete(ImageStore.Key(Part, 51));
        _source.Store.DeleteRange(ImageStore.Key(Part, 90), ImageStore.Key(Part + 2, 0));
        _target.Fill("local", 5, Part - 1, Part + 1);

        _target.Replace(Part, _source);
        _target.Store.Compact();

        Assert.Equal(78, _target.Entries(Part).Count);
        _target.AssertSameAs(_source, Part);
        Assert.Equal(88, _target.Entries().Count);
    }

    [Fact]
    public void Deep_tables_without_cuts_are_clipped_on_both_sides()
    {
        _source.Fill("foreign", 60);
        _source.Deepen(cuts: false);
        _source.Fill("newer", 10);
        _target.Fill("local", 80);
        _target.Deepen(cuts: false);

        _target.Replace(Part, _source);

        _target.AssertSameAs(_source, Part);
        Assert.Equal(60 + (80 * (ImageStore.Parts - 1)), _target.Entries().Count);
    }

    [Fact]
    public void The_part_of_a_deep_table_stays_below_a_whole_table_with_newer_entries()
    {
        _source.Fill("older", 60);
        _source.Deepen(cuts: false);
        using var deeper = new ImageStore(
            options => options with { LevelBaseBytes = 4096, Boundaries = KeyBoundaries.None, Level0CompactionTrigger = 1 },
            _source.Files.Clone());
        deeper.Settle();
        deeper.Fill("newer", 50, Part);
        deeper.Settle();
        Assert.Equal([0, 0, 1, 1], deeper.Tables.Levels[..4].Select(level => level.Length));

        _target.Replace(Part, deeper);

        Assert.Equal("newer", _target.Get(Part, 0));
        _target.AssertSameAs(deeper, Part);
    }

    [Fact]
    public void An_empty_image_removes_the_range()
    {
        _target.Fill("local", 10);
        _target.Replace(Part, _source);
        _target.Crash();
        Assert.Empty(_target.Entries(Part));
        Assert.Equal(10 * (ImageStore.Parts - 1), _target.Entries().Count);
    }

    [Fact]
    public void An_earlier_snapshot_fails_in_the_range_and_reads_the_rest()
    {
        _source.Fill("foreign", 10, Part);
        _target.Fill("old", 10);
        using StoreSnapshot earlier = _target.Store.Snapshot();
        _target.Fill("new", 10);
        _target.Replace(Part, _source);
        using StoreSnapshot later = _target.Store.Snapshot();

        LsmStore store = _target.Store;
        byte[] key = ImageStore.Key(Part, 0);
        Assert.Throws<RangeReplacedException>(() => store.Get(key, earlier));
        Assert.Throws<RangeReplacedException>(() => store.MultiGet([key], earlier));
        Assert.Throws<RangeReplacedException>(() => store.NewIterator(new IterateOptions { Snapshot = earlier }));
        store.NewIterator(new IterateOptions { Snapshot = earlier, UpperBound = ImageStore.RangeOf(Part).Begin }).Dispose();
        Assert.Equal("old"u8.ToArray(), store.Get(ImageStore.Key(Part + 1, 0), earlier)![..3]);
        Assert.Equal(store.Get(key), store.Get(key, later));
        Assert.Empty(store.Statistics().Damage);
    }

    [Fact]
    public void Checkpoints_verification_and_dumps_accept_skip_records_and_imported_tables()
    {
        _source.Fill("foreign", 100);
        _source.Deepen();
        _target.Replace(Part, _source);
        _target.Store.Put("after"u8, "1"u8);
        MemoryFileSystem closed = _target.Files.Clone();
        var output = new StringWriter();

        Assert.Equal(0, StoreVerification.Run(ImageStore.Home, output, closed));
        foreach (string segment in closed.List(ImageStore.Home).Where(name => Path.GetExtension(name) == ".log"))
            Assert.Equal(0, CommitLogDump.Run($"{ImageStore.Home}/{segment}", output, fileSystem: closed));
        Assert.Contains("skip at 32: from #1 through #", output.ToString(), StringComparison.Ordinal);
        Assert.Empty(_target.Store.Verify());
        _target.Store.Checkpoint("/copy");
        using LsmStore copy = LsmStore.Open("/copy", Crashes.SmallWorkload.Options(_target.Files, new()));
        StoreChecks.HoldsExactly(copy, _target.Entries());
    }

    [Fact]
    public void A_flush_retires_a_segment_that_has_only_a_skip_record()
    {
        _source.Fill("foreign", 100);
        _target.Replace(Part, _source);
        Assert.Equal(_target.Store.LastSequence, _target.Store.TakeCheckpoint("/copy"));
    }

    [Fact]
    public void An_imported_table_is_salvaged_and_repaired_like_any_other()
    {
        _source.Fill("foreign", 100);
        _source.Deepen();
        _target.Replace(Part, _source);
        TableInfo imported = _target.Tables.All.Single();
        _target.Files.FlipBit($"{ImageStore.Home}/{FileNames.Table(imported.Number)}", 8 * (imported.FileSize - 40));

        _target.AssertSameAs(_source, Part);
        StoreRepair repair = _target.Store.Repair;
        TableInfo damaged = repair.Damaged.Single().Table;
        Assert.True(repair.TryRewrite(damaged, repair.Survey(damaged)));

        Assert.Empty(_target.Store.Verify());
        _target.AssertSameAs(_source, Part);
    }

    [Fact]
    public void Closing_a_store_ends_its_exports_and_imports()
    {
        _source.Fill("foreign", 10);
        using RangeImport import = _target.Receive(Part, _source.ImageOf(Part));
        using RangeExport unprepared = _source.Export(Part);
        using RangeExport prepared = _source.Export(Part);
        prepared.Prepare(default);

        Dispose();

        Assert.Empty(_source.Orphans.Concat(_target.Orphans));
        Assert.Throws<ObjectDisposedException>(import.Commit);
        Assert.Throws<ObjectDisposedException>(() => unprepared.Prepare(default));
    }
}
