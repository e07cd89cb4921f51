using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Images;

/// <summary>Replacing and deleting ranges between boundaries rewrites little.</summary>
public sealed class ImageCostSpec : IDisposable
{
    private readonly ImageStore _source = new();
    private readonly ImageStore _target = new();

    public ImageCostSpec()
    {
        _source.Fill("deep", 200);
        _source.Deepen();
        _source.Fill("upper", 50);
        _source.Store.Flush();
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public void A_scan_does_not_read_the_blocks_of_a_deleted_range()
    {
        _target.Fill("deep", 5000, 3);
        _target.Deepen();
        _target.Delete(3);
        _target.Fill("new", 2, 3);
        int tables = _target.Tables.All.Count();
        long callsBefore = _target.Faulty.Calls;

        Assert.Equal(2, _target.Entries(3).Count);

        const int CallsToOpenAndSeek = 12;
        Assert.InRange(_target.Faulty.Calls - callsBefore, 1, CallsToOpenAndSeek * tables);
    }

    [Fact]
    public void Ranges_in_which_the_store_has_nothing_are_replaced_without_a_flush_or_a_rewrite()
    {
        _target.Fill("level 1", 50, 0, 7);
        _target.Store.Compact();
        _target.Fill("level 0", 50, 0, 7);
        _target.Settle();
        _target.Fill("memtable", 50, 0, 7);
        StoreStatistics before = _target.Store.Statistics();
        FileNumber[] spanning = [.. _target.Tables.All.Select(table => table.Number)];

        for (int part = 1; part < 7; part++)
            _target.Replace(part, _source);
        _target.Scheduler.RunAll();

        StoreStatistics after = _target.Store.Statistics();
        Assert.Equal((before.Flushes, before.Compactions), (after.Flushes, after.Compactions));
        Assert.Equal(spanning, _target.Tables.Levels[..2].SelectMany(level => level).Select(table => table.Number));
        for (int part = 1; part < 7; part++)
            _target.AssertSameAs(_source, part);
    }

    [Fact]
    public void An_empty_store_keeps_the_levels_of_the_source()
    {
        _target.Replace(3, _source);
        Assert.Equal([0, 1, 1], _target.Tables.Levels[..3].Select(level => level.Length));
    }

    [Fact]
    public void A_level_is_taken_from_a_spanning_table_only_if_no_other_is_left()
    {
        TableInfo table = _source.Tables.All.First();
        Assert.Equal([2, 4], ImageLevels.Choose([(1, table), (2, table)], (level, _) => level % 2 == 0).Values);
        Assert.Equal([1, 6], ImageLevels.Choose([(1, table), (2, table)], (level, _) => level == 6).Values);
    }

    [Fact]
    public void A_table_of_level_0_with_keys_of_every_range_is_not_copied_for_each()
    {
        _target.Fill("local", 100);
        _target.Settle();
        var copies = new List<int>();
        for (int part = 0; part < ImageStore.Parts; part++)
        {
            using RangeImport import = _target.Receive(part, _source.ImageOf(part));
            int created = 0;
            _target.Faulty.Done = call => created += call.Operation == FileOperation.Create ? 1 : 0;
            import.Commit();
            _target.Faulty.Done = null;
            copies.Add(created);
        }

        Assert.All(copies[2..], created => Assert.Equal(0, created));
        Assert.Equal(_source.Entries().Count, _target.Entries().Count);
    }

    [Fact]
    public void Replacements_that_each_need_a_flush_do_not_throttle_writers()
    {
        for (int round = 0; round < 40; round++)
        {
            _target.Fill("local", 5);
            _target.Replace(round % ImageStore.Parts, _source);
        }

        Assert.Equal(0, _target.Store.Statistics().DelayedWrites);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_ranges_are_freed_at_the_next_check_without_rewriting_the_deep_levels(bool restarts)
    {
        FileNumber[] kept = [.. _source.Tables.Levels[2].Where((_, part) => part % 2 == 0).Select(table => table.Number)];
        long before = _source.Tables.All.Sum(table => table.FileSize);
        for (int part = 1; part < ImageStore.Parts; part += 2)
            _source.Delete(part);
        if (restarts)
            _source.Crash();

        Wait(seconds: 15);
        Assert.InRange(_source.Tables.All.Sum(table => table.FileSize), 0, before * 0.51);
        Assert.Empty(_source.Orphans);

        Wait(seconds: 60);
        Assert.Equal(kept, _source.Tables.Levels[2].Select(table => table.Number));
        Assert.False(_source.Tables.HasRangeTombstones);
        Assert.Equal(4 * 200, _source.Entries().Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_deleted_range_stays_while_a_snapshot_needs_it(int flushes)
    {
        FileNumber[] deep = [.. _source.Tables.Levels[2].Select(table => table.Number)];
        using StoreSnapshot snapshot = _source.Store.Snapshot();
        _source.Delete(3);
        for (int i = 0; i < flushes; i++)
        {
            _source.Fill("later", 1, 0, 7);
            _source.Settle();
        }

        Wait(seconds: 30);
        Assert.NotNull(_source.Store.Get(ImageStore.Key(3, 199), snapshot));

        snapshot.Dispose();
        Wait(seconds: 15);
        Assert.Equal(deep.Where((_, part) => part != 3), _source.Tables.Levels[2].Select(table => table.Number));
    }

    [Fact]
    public void A_table_that_crosses_a_boundary_is_cut_instead_of_moved()
    {
        using var store = new ImageStore(options => options with { LevelBaseBytes = 4096, Level0CompactionTrigger = 1 });
        store.Fill("value", 20);
        store.Settle();
        Assert.Equal(ImageStore.Parts, store.Tables.Levels[2].Length);
    }

    [Fact]
    public void Compaction_comes_to_rest_with_many_small_tables_between_boundaries()
    {
        byte[][] keys = [.. Enumerable.Range(0, CompactionPicker.MaxSmallTables + 50).Select(i => ImageStore.Key(0, i))];
        using var store = new ImageStore(options => options with
        {
            Boundaries = new KeyBoundaries(keys), LevelBaseBytes = 4096, LevelMultiplier = 1000, Level0CompactionTrigger = 1,
        });
        store.Fill("value", keys.Length, 0);
        store.Store.Flush();

        for (int jobs = 0; store.Scheduler.RunOne(); jobs++)
            Assert.True(jobs < 50, "compactions do not end");

        Assert.Equal(keys.Length, store.Tables.Levels[2].Length);
    }

    private void Wait(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            _source.Scheduler.Advance(TimeSpan.FromSeconds(1));
            _source.Scheduler.RunAll();
        }
    }
}
