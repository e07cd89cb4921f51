using System.Globalization;
using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

public sealed class CompressionSpec : IDisposable
{
    private const string Directory = "/store";
    private static readonly byte[] Value = new byte[500];
    private readonly MemoryFileSystem _files = new();
    private readonly ManualScheduler _scheduler = new();

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Level_0_and_the_deeper_levels_have_their_own_compression()
    {
        using LsmStore store = Open(new EngineOptions { Compression = Compression.Zstd, Level0Compression = Compression.Lz4 });
        store.Put("a"u8, Value);
        store.Flush();
        Assert.Equal([Compression.Lz4], CompressionOfTables());
        store.Compact();
        Assert.Equal([Compression.Zstd], CompressionOfTables());
        Assert.Equal(Value, store.Get("a"u8));
    }

    [Fact]
    public void A_changed_compression_applies_to_old_tables_when_they_are_compacted()
    {
        using LsmStore store = Open(new EngineOptions());
        store.Put("a"u8, Value);
        store.Compact();
        store.SetCompression(Compression.Zstd, Compression.Lz4);
        store.Put("b"u8, Value);
        store.Flush();
        Assert.Equal([Compression.None, Compression.Lz4], CompressionOfTables());
        store.Compact();
        Assert.Equal([Compression.Zstd, Compression.Zstd], CompressionOfTables());
        Assert.Equal([Value, Value], store.MultiGet(["a"u8.ToArray(), "b"u8.ToArray()]));
    }

    [Fact]
    public void The_compressed_share_is_that_of_the_tables_and_never_above_one()
    {
        using LsmStore store = Open(new EngineOptions { Compression = Compression.Zstd });
        Assert.Equal(1, store.CompressedShare);
        store.Put("a"u8, "small"u8);
        store.Compact();
        Assert.Equal(1, store.CompressedShare);
        store.Put("b"u8, new byte[100_000]);
        store.Compact();
        Assert.InRange(store.CompressedShare, 0.001, 0.02);
    }

    [Fact]
    public void An_unknown_compression_is_refused()
    {
        const Compression unknown = (Compression)4;
        Assert.Throws<ArgumentException>(() => Open(new EngineOptions { Compression = unknown }));
        Assert.Throws<ArgumentException>(() => Open(new EngineOptions { Level0Compression = unknown }));
        using LsmStore store = Open(new EngineOptions());
        Assert.Throws<ArgumentException>(() => store.SetCompression(Compression.None, unknown));
    }

    [Theory]
    [InlineData(Compression.Brotli)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    public void A_malformed_stream_never_throws_or_writes_beyond_the_block(Compression compression)
    {
        var random = new Random(1);
        byte[] contents = [.. Enumerable.Range(0, 4000).Select(i => (byte)(i % 40 < 5 ? random.Next(256) : i % 40))], stored = [];
        Assert.True(BlockCodec.TryCompress(compression, contents, ref stored, out int size));
        int refused = 0;
        for (int run = 0; run < 3000; run++)
        {
            byte[] damaged = stored[..(run % 3 == 0 ? random.Next(5, size) : size)], output = new byte[contents.Length + 64];
            damaged[random.Next(4, damaged.Length)] = (byte)random.Next(256);
            if (!BlockCodec.TryDecompress(compression, damaged, output.AsSpan(0, contents.Length)))
                refused++;
            Assert.False(output.AsSpan(contents.Length).ContainsAnyExcept((byte)0));
        }

        Assert.InRange(refused, 1000, 3000);
    }

    private LsmStore Open(EngineOptions options) => LsmStore.Open(Directory, options with
    {
        FileSystem = _files,
        Scheduler = () => _scheduler,
        MemtableBytes = 64 << 10,
        ReserveBytes = 0,
    });

    /// <summary>Returns the compression of each table's only data block, oldest table first.</summary>
    private Compression[] CompressionOfTables()
    {
        _scheduler.RunAll(); // deletes the replaced tables
        return [.. _files.List(Directory).Where(name => name.EndsWith(".sst", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Select(CompressionOf)];
    }

    private Compression CompressionOf(string name)
    {
        var number = new FileNumber(ulong.Parse(name[..^4], CultureInfo.InvariantCulture));
        using TableReader table = TableReader.Open(_files, $"{Directory}/{name}", number, cache: null);
        using IRandomAccessFile file = _files.OpenRead($"{Directory}/{name}");
        Span<byte> compression = stackalloc byte[1];
        file.Read(table.Properties.DataSize - TableFormat.BlockTrailerSize, compression);
        return (Compression)compression[0];
    }
}
