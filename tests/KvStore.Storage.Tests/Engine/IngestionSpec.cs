using System.Text;
using KvStore.Storage.Ingestion;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tests.Crashes;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

public sealed class IngestionSpec : IDisposable
{
    private const int Keys = 40;
    private static readonly byte[] Notice = "notice"u8.ToArray();
    private readonly MemoryFileSystem _files = new();
    private readonly ManualScheduler _scheduler = new();
    private readonly FaultyFileSystem _watched;
    private readonly LsmStore _store;

    public IngestionSpec()
    {
        _watched = new FaultyFileSystem(_files);
        _store = LsmStore.Open("/store", SmallWorkload.Options(_watched, _scheduler));
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_table_appears_at_its_commit_and_later_writes_replace_its_entries()
    {
        using TableIngestion table = Written();
        Assert.Equal(0, Count(_store));
        Assert.True(table.TryCommit(Notice, new WriteBatch()));
        Assert.Equal(Keys, Count(_store));
        Assert.Null(_store.Get(Notice));
        _store.Put(KeyOf(1), "new"u8);
        _store.Delete(KeyOf(2));
        _store.Compact();
        Assert.Equal("new"u8.ToArray(), _store.Get(KeyOf(1)));
        Assert.Equal(Keys - 1, Count(_store));
        Assert.Empty(_store.Verify());
    }

    [Fact]
    public void A_table_avoids_the_output_of_a_running_compaction_and_survives_an_older_range_tombstone()
    {
        _store.DeleteRange("b"u8, "y"u8);
        for (int i = 0; i < SmallWorkload.Options(_files, _scheduler).Level0CompactionTrigger; i++)
        {
            _store.Write(new WriteBatch().Put("a"u8, "1"u8).Put("z"u8, "1"u8));
            _store.Flush();
        }

        using TableIngestion table = Written();
        Assert.True(table.TryCommit(Notice, new WriteBatch()));
        _scheduler.RunAll();
        Assert.Null(_store.Failure);
        _store.Compact();
        Assert.Equal(Keys, Count(_store));
    }

    [Theory]
    [InlineData("put")]
    [InlineData("delete")]
    [InlineData("range")]
    public void A_table_is_refused_and_deleted_after_a_write_in_its_range(string write)
    {
        using (TableIngestion table = Written())
        {
            _ = write == "put" ? _store.Put("k05x"u8, "1"u8)
                : write == "delete" ? _store.Delete(KeyOf(Keys - 1))
                : _store.DeleteRange("a"u8, KeyOf(1));
            Assert.False(table.TryCommit(Notice, new WriteBatch()));
        }

        Assert.Equal(0, Count(_store));
        Assert.DoesNotContain(_files.List("/store"), name => name.EndsWith(".sst", StringComparison.Ordinal));
    }

    [Fact]
    public void Keys_must_ascend()
    {
        using TableIngestion table = _store.BeginIngestion();
        table.Add("b"u8, "1"u8);
        Assert.Throws<ArgumentException>(() => table.Add("b"u8, "2"u8));
    }

    [Fact]
    public void A_power_failure_at_any_step_leaves_all_entries_or_none_and_the_log_names_the_table_first()
    {
        _store.Put("unsynced"u8, "1"u8, new WriteOptions { Durability = Durability.Interval });
        var images = new List<MemoryFileSystem>();
        _watched.Done = _ => images.AddRange(_files.AfterCrash(new(0.5, 512, images.Count)), _files.AfterCrash(new(0, 512, 0)));
        using (TableIngestion table = Written())
            Assert.True(table.TryCommit(Notice, new WriteBatch().Put("before"u8, "1"u8)));
        _watched.Done = null;
        var count = 0;
        var wasNamed = false;
        foreach (MemoryFileSystem image in images)
        {
            using LsmStore store = LsmStore.Open("/store", SmallWorkload.Options(image, new ManualScheduler()));
            count = Count(store);
            wasNamed |= count == 0 && store.Contains(Notice);
            Assert.True(count == 0 || (count == Keys && wasNamed && store.Contains("before"u8) && store.Contains("unsynced"u8)));
            store.Delete(KeyOf(0));
            store.Compact();
            Assert.Equal(Math.Max(0, count - 1), Count(store));
        }

        Assert.Equal(Keys, count);
    }

    private static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"k{number:d2}");

    private static int Count(LsmStore store) => Enumerable.Range(0, Keys).Count(number => store.Contains(KeyOf(number)));

    private TableIngestion Written()
    {
        TableIngestion table = _store.BeginIngestion();
        for (int i = 0; i < Keys; i++)
            table.Add(KeyOf(i), "ingested"u8);
        table.Finish();
        return table;
    }
}
