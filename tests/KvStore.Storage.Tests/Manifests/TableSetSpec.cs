using System.Text;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;
using Xunit.Abstractions;

namespace KvStore.Storage.Tests.Manifests;

/// <summary>Allocated bytes stand for the work of an edit, because they do not depend on the machine.</summary>
public sealed class TableSetSpec(ITestOutputHelper output)
{
    private const int Many = 32_000;

    [Fact]
    public void The_cost_of_a_flush_does_not_depend_on_the_other_levels()
    {
        TableSet tables = TableSet.Empty.With(Adding(level: 5, first: 0, Many));
        ManifestEdit flush = Adding(level: 0, first: Many, count: 1);
        Assert.InRange(AllocatedBy(() => tables.With(flush)), 1, 20_000);
    }

    [Fact]
    public void Reading_a_manifest_builds_one_set_for_all_its_edits()
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory("/store");
        var number = new FileNumber(1);
        using ManifestWriter manifest = ManifestWriter.Begin(files, "/store", number, Adding(level: 5, first: 0, count: 4000));
        for (int table = 4000; table < 4500; table++)
            manifest.Append(Adding(level: 5, table, count: 1));
        long allocated = AllocatedBy(() => Assert.Equal(4500, ManifestReader.Read(files, "/store", number).Tables.All.Count()));
        Assert.InRange(allocated, 1, 5_000_000);
    }

    [Fact]
    public void A_table_becomes_unused_exactly_when_no_pinned_set_contains_it()
    {
        var random = new Random(1);
        var pins = new TablePins(TableSet.Empty.With(Adding(level: 1, first: 0, count: 5)), new StoreHealth());
        var held = new List<TableSet>();
        HashSet<FileNumber> files = [.. pins.Current.All.Select(table => table.Number)];
        for (int step = 5; step < 2000; step++)
        {
            if (random.Next(2) == 0)
                held.Add(pins.PinCurrent());
            if (held.Count > random.Next(6))
            {
                TableSet released = held[random.Next(held.Count)];
                held.Remove(released);
                Delete(pins.Unpin(released));
            }

            // The edit replaces a table, or lists it again, as a move does.
            TableInfo removed = pins.Current.Levels[1][random.Next(5)];
            TableInfo added = random.Next(3) == 0 ? removed : TableOf(step);
            var edit = new ManifestEdit { Removed = { (1, removed.Number) }, Added = { (1, added) } };
            files.Add(added.Number);
            Delete(pins.Advance(pins.Current.With(edit), edit));
        }

        void Delete(IReadOnlyList<FileNumber> unused)
        {
            Assert.All(unused, table => Assert.True(files.Remove(table)));
            Assert.True(files.SetEquals(held.Append(pins.Current).SelectMany(set => set.All).Select(table => table.Number)));
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(0, 2, 5)]
    [InlineData(8, 2, 5)]
    [InlineData(2, 1, 2)]
    public void Deep_levels_have_larger_tables_if_the_reserve_has_room_to_rewrite_one(int reserve, int least, int most)
    {
        var options = new EngineOptions
        {
            FileSystem = new MemoryFileSystem(),
            Scheduler = () => new ManualScheduler(),
            LevelBaseBytes = 4096,
            LevelMultiplier = 2,
            TargetTableBytes = 4096,
            ReserveBytes = reserve * 4096,
        };
        using LsmStore store = LsmStore.Open("/store", options);
        for (int round = 0; round < 2; round++)
        {
            // The keys of the second round lie between those of the first, so they are merged with the deepest tables.
            for (int key = round; key < 600; key += 2)
                store.Put(Encoding.ASCII.GetBytes($"{key:D4}"), new byte[1000]).ThrowIfRefused();
            store.Compact();
            store.WaitForBackgroundWork();
        }

        LevelStatistics deepest = store.Statistics().Levels[^1];
        Assert.InRange(deepest.Bytes / deepest.Tables, least * options.TargetTableBytes, most * options.TargetTableBytes);
    }

    private static ManifestEdit Adding(int level, int first, int count)
    {
        var edit = new ManifestEdit();
        edit.Added.AddRange(Enumerable.Range(first, count).Select(number => (level, TableOf(number))));
        return edit;
    }

    private static TableInfo TableOf(int number)
    {
        var sequence = new SequenceNumber(1);
        byte[] key = InternalKey.ToArray(Encoding.ASCII.GetBytes($"{number:D8}"), sequence, ValueKind.Put);
        return new TableInfo
        {
            Number = new FileNumber((ulong)number + 2),
            FileSize = 1000,
            Smallest = key,
            Largest = key,
            SmallestSequence = sequence,
            LargestSequence = sequence,
            Entries = 1,
            Tombstones = 0,
            RangeTombstones = 0,
            RawBytes = 100,
        };
    }

    private long AllocatedBy(Action action)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        action();
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        output.WriteLine($"{allocated} bytes allocated");
        return allocated;
    }
}
