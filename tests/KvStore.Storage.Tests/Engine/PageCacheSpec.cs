using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Tests the lookups that must not block, on the real file system.</summary>
[Trait("System", "Linux")]
public sealed class PageCacheSpec : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("kv-pages-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_block_that_only_the_kernel_has_cached_is_found_without_blocking(bool hasFaultyWrites)
    {
        IFileSystem files = RealFileSystem.Instance;
        if (hasFaultyWrites)
            files = new FaultyFileSystem(files) { WrapsReads = false };
        using var store = LsmStore.Open(_directory, new EngineOptions { FileSystem = files });
        for (byte i = 0; i < 100; i++)
            store.Put([i], Enumerable.Repeat(i, 1000).ToArray());
        store.Compact();
        Assert.NotNull(store.Get([0]));
        // Some file systems, such as tmpfs, do not support such reads.
        using var table = new PosixFile(Directory.GetFiles(_directory, "*.sst")[0], PosixCalls.ReadOnly);
        bool isSupported = table.TryReadCached(0, new byte[1]);

        var value = new byte[1000];
        Assert.Equal(isSupported ? CachedLookup.Found : CachedLookup.NotCached, store.TryGetCached([99], value, out _));
        Assert.Equal(isSupported ? 99 : 0, value[^1]);
    }
}
