using KvStore.Storage.Format;
using KvStore.Storage.Repairs;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;
using Xunit.Abstractions;

namespace KvStore.Storage.Tests.Tables;

public sealed class TableFilterSpec(ITestOutputHelper output)
{
    private const int Keys = 20_000;
    private static readonly Entry[] Entries = [.. Enumerable.Range(0, Keys).Select(n => Entry.Put($"key{n:D6}", 1, "v"))];
    private static readonly EngineOptions Paged = new() { PageFiltersAboveBytes = 0 };
    private static readonly EngineOptions WithoutNames = new() { UnfilteredKeys = new KeyPattern(0xFF000000, 'n' << 24) };

    private readonly TableFiles _files = new();

    [Fact]
    public void A_paged_filter_gives_the_same_answers_and_reads_each_page_once()
    {
        TableInfo table = _files.Write(1, Entries);
        using var blocks = new BlockCache(1 << 20);
        using var cache = new TableCache(_files, "db", Paged, blocks);
        using TableLease paged = cache.Acquire(table);
        using TableReader whole = _files.Open(1);

        for (int n = 0; n < 2 * Keys; n++)
            Assert.Equal(whole.MayContain(KeyOf(n)), paged.Reader.MayContain(KeyOf(n)));
        Assert.Equal(4, blocks.Misses);
        Assert.Equal(4 * sizeof(uint), paged.Reader.Filter!.MemorySize);
    }

    [Fact]
    public void Tables_stay_open_although_their_filters_exceed_the_cache()
    {
        var options = new EngineOptions { BlockCacheBytes = 1 << 20, CacheIncludesIndexes = true, BloomBitsPerKey = 64 };
        TableInfo[] tables = [.. Enumerable.Range(1, 12).Select(number => _files.Write((ulong)number, Entries, options))];

        Assert.InRange(OpeningsOfRandomReads(tables, options), 400, 1000);
        Assert.Equal(tables.Length, OpeningsOfRandomReads(tables, options with { PageFiltersAboveBytes = 256 << 10 }));
    }

    [Fact]
    public void A_page_that_is_damaged_after_the_opening_is_reported_and_hides_no_key()
    {
        TableInfo table = _files.Write(1, Entries);
        bool isReported = false;
        using var blocks = new BlockCache(1 << 20);
        using var cache = new TableCache(_files, "db", Paged, blocks) { Damage = new DamagedTables(() => isReported = true) };
        using TableLease lease = cache.Acquire(table);
        _files[TableFiles.PathOf(1)].AsSpan((int)lease.Reader.Properties.DataSize, 10_000).Clear();

        for (int n = 0; n < 100; n++)
            Assert.Equal(LookupState.Found, lease.Reader.Get(KeyOf(n), 9, out _));
        Assert.True(isReported);
    }

    [Fact]
    public void A_read_that_must_not_block_loads_no_page_from_the_disk()
    {
        using var blocks = new BlockCache(1 << 20);
        using var cache = new TableCache(_files, "db", Paged, blocks);
        using TableLease lease = cache.Acquire(_files.Write(1, Entries));
        var sink = new ArraySink();
        byte[] lookup = InternalKey.ToArray(KeyOf(1), SequenceNumber.Max, ValueKind.Lookup);

        Assert.Equal(LookupState.NotCached, lease.Reader.Get(lookup, default, ref sink, cachedOnly: true));
        Assert.Equal(0, blocks.UsedBytes);
    }

    [Theory]
    [InlineData(0, 1000, 0, 1)]
    [InlineData(1000, 0, 1280, 1)]
    [InlineData(1000, 1000, 1280, 2)]
    public void Omitted_keys_take_no_space_in_the_filter_and_are_still_found(int keys, int names, int filterBytes, byte version)
    {
        Entry[] entries = [.. Entries[..keys], .. Enumerable.Range(0, names).Select(n => Entry.Put($"name{n:D6}", 1, ""))];
        _files.Write(1, entries, WithoutNames);
        using TableReader table = _files.Open(1);

        Assert.Equal(filterBytes, table.Filter?.MemorySize ?? 0);
        Assert.Equal(version, _files[TableFiles.PathOf(1)][^12]);
        Assert.All(entries, entry => Assert.Equal(LookupState.Found, table.Get([.. InternalKey.UserKey(entry.Key)], 9, out _)));
        table.Verify();
    }

    private static byte[] KeyOf(int number) => Entry.Bytes($"key{number:D6}");

    private int OpeningsOfRandomReads(TableInfo[] tables, EngineOptions options)
    {
        int openings = 0;
        var files = new FaultyFileSystem(_files) { Done = call => openings += call.Operation == FileOperation.OpenRead ? 1 : 0 };
        using var blocks = new BlockCache(options.BlockCacheBytes);
        using var cache = new TableCache(files, "db", options, blocks);
        var random = new Random(1);
        for (int read = 0; read < 1000; read++)
        {
            using TableLease lease = cache.Acquire(tables[random.Next(tables.Length)]);
            Assert.Equal(LookupState.Found, lease.Reader.Get(KeyOf(random.Next(Keys)), 9, out _));
        }

        output.WriteLine($"{openings} openings");
        return openings;
    }
}
