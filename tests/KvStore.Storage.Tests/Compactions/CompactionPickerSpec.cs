using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tests.Crashes;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Compactions;

public class CompactionPickerSpec
{
    private static readonly EngineOptions Options = new() { LevelBaseBytes = 4096, LevelMultiplier = 10,
        Level0CompactionTrigger = 2 };
    private static readonly HashSet<FileNumber> None = [];
    private ulong _number;

    [Fact]
    public void Nothing_is_picked_while_every_level_is_within_its_size() =>
        Assert.Null(Pick(Set((0, "a", "m", 100), (1, "a", "z", 4000))));

    [Fact]
    public void Tables_with_large_values_leave_level_0_a_few_at_a_time_and_the_oldest_first()
    {
        TableSet tables = Set(Enumerable.Repeat((0, "a", "z", 10L), 12).ToArray());
        foreach (TableInfo table in tables.Levels[0])
            table.LargestValue = (int)(Options.MemtableBytes / 2);
        Compaction picked = Pick(tables)!;
        Assert.Equal(1, picked.OutputLevel);
        Assert.Equal("4 3 2 1", string.Join(' ', picked.Inputs.Select(table => table.Number.Value)));
    }

    [Fact]
    public void Too_many_small_tables_are_merged_within_their_level()
    {
        TableSet Small(int count) => Set(Enumerable.Range(1000, count).Select(key => (1, $"{key}a", $"{key}b", 1L)).ToArray());
        Assert.Null(Pick(Small(CompactionPicker.MaxSmallTables)));
        Compaction picked = Pick(Small(CompactionPicker.MaxSmallTables + 1))!;
        Assert.Equal((CompactionKind.Merge, 1, 1), (picked.Kind, picked.Level, picked.OutputLevel));
    }

    [Fact]
    public void A_level_0_compaction_takes_the_oldest_table_and_all_that_overlap_it_in_its_level_and_below()
    {
        Compaction picked = Pick(
            Set((0, "a", "f", 10), (0, "e", "k", 10), (0, "x", "z", 10), (1, "b", "c", 10), (1, "m", "n", 10)))!;
        Assert.Equal((0, 1, 2, 1), (picked.Level, picked.OutputLevel, picked.Inputs.Length, picked.Overlapped.Length));
    }

    [Theory]
    [InlineData(500, 0, 0)]
    [InlineData(900, 1, 1)]
    public void Level_0_is_merged_within_itself_while_it_is_small_beside_level_1(long size, int outputLevel, int overlapped)
    {
        Compaction picked = Pick(Set((1, "a", "z", 4000), (0, "a", "z", size), (0, "b", "y", size)))!;
        Assert.Equal((2, outputLevel, overlapped), (picked.Inputs.Length, picked.OutputLevel, picked.Overlapped.Length));
    }

    [Fact]
    public void A_merge_within_level_0_omits_a_large_old_table_and_keeps_the_deletes_of_its_keys()
    {
        using LsmStore store = LsmStore.Open("/store", SmallWorkload.Options(new MemoryFileSystem(), new ManualScheduler()) with
        {
            MemtableBytes = 1 << 20, LevelBaseBytes = 1 << 20, Level0CompactionTrigger = 3,
        });
        Flush(("a", 50_000), ("m", 50_000));
        store.Compact();
        Flush(("b", 5000), ("x", 5000));
        store.Delete("x"u8);
        Flush(("c", 10), ("d", 10), ("e", 10));
        Flush(("c", 10), ("f", 10), ("g", 10));
        Assert.Equal(2, store.Statistics().Levels[0].Tables);
        Assert.Null(store.Get("x"u8));

        void Flush(params (string Key, int Size)[] entries)
        {
            foreach ((string key, int size) in entries)
                store.Put(System.Text.Encoding.ASCII.GetBytes(key), new byte[size]);
            store.Flush();
            store.WaitForBackgroundWork();
        }
    }

    [Fact]
    public void Tombstones_leave_level_0_however_small_they_are() =>
        Assert.Equal(1, Pick(Set((1, "a", "z", 4000, 0), (0, "a", "z", 10, 90), (0, "b", "y", 10, 30)))!.OutputLevel);

    [Fact]
    public void A_table_that_overlaps_nothing_is_moved()
    {
        Compaction picked = Pick(Set((0, "a", "b", 10), (0, "x", "z", 10), (1, "m", "n", 10)))!;
        Assert.Equal(CompactionKind.Move, picked.Kind);
        Assert.Equal("a", Smallest(picked.Inputs[0]));
    }

    [Fact]
    public void An_oversized_level_compacts_the_table_with_the_least_overlap()
    {
        Compaction picked = Pick(Set((1, "a", "f", 3000), (1, "g", "k", 3000), (2, "a", "f", 9000), (2, "g", "h", 100)))!;
        Assert.Equal("g", Smallest(picked.Inputs[0]));
        Assert.Equal(2, picked.OutputLevel);
    }

    [Fact]
    public void A_busy_table_is_left_alone()
    {
        TableSet tables = Set((1, "a", "f", 3000), (1, "g", "k", 3000), (2, "g", "h", 100));
        HashSet<FileNumber> busy = [tables.Levels[2][0].Number];
        Assert.Equal("a", Smallest(CompactionPicker.Pick(tables, Options, busy, SequenceNumber.Max)!.Inputs[0]));
    }

    [Fact]
    public void A_table_of_tombstones_is_compacted_once_no_snapshot_needs_them()
    {
        TableSet tables = Set((1, "a", "f", 100, 60), (2, "a", "z", 100, 0));
        Assert.Equal(1, CompactionPicker.Pick(tables, Options, None, SequenceNumber.Max)!.Level);
        Assert.Null(CompactionPicker.Pick(tables, Options, None, SequenceNumber.Zero));
    }

    [Fact]
    public void Tables_under_a_newer_range_tombstone_are_dropped_unless_a_snapshot_sees_them()
    {
        TableSet tables = Set((1, "b", "d", 100), (1, "e", "p", 100));
        RangeTombstone[] tombstones = [new("a"u8.ToArray(), "m"u8.ToArray(), new SequenceNumber(1000))];
        Compaction[] dropped = CoveredTables.Pick(tables, tombstones, None, [new SequenceNumber(2000)]);
        Assert.Equal("b", Smallest(Assert.Single(Assert.Single(dropped).Inputs)));
        Assert.Empty(CoveredTables.Pick(tables, tombstones, None, [new SequenceNumber(500), new SequenceNumber(2000)]));
    }

    private static Compaction? Pick(TableSet tables) => CompactionPicker.Pick(tables, Options, None, SequenceNumber.Max);

    private static string Smallest(TableInfo table) => System.Text.Encoding.ASCII.GetString(InternalKey.UserKey(table.Smallest));

    private TableSet Set(params (int Level, string From, string To, long Size)[] tables) =>
        Set([.. tables.Select(table => (table.Level, table.From, table.To, table.Size, 0L))]);

    private TableSet Set(params (int Level, string From, string To, long Size, long Tombstones)[] tables)
    {
        var edit = new ManifestEdit();
        foreach ((int level, string from, string to, long size, long tombstones) in tables)
        {
            ulong number = ++_number;
            edit.Added.Add((level, new TableInfo
            {
                Number = new FileNumber(number),
                FileSize = size,
                Smallest = InternalKey.ToArray(
                    System.Text.Encoding.ASCII.GetBytes(from), new SequenceNumber(number), ValueKind.Put),
                Largest = InternalKey.ToArray(System.Text.Encoding.ASCII.GetBytes(to), new SequenceNumber(number), ValueKind.Put),
                SmallestSequence = new SequenceNumber(number),
                LargestSequence = new SequenceNumber(number),
                Entries = 100,
                Tombstones = tombstones,
                RangeTombstones = 0,
                RawBytes = size,
            }));
        }

        return TableSet.Empty.With(edit);
    }
}
