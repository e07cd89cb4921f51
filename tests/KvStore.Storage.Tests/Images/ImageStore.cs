using System.Text;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tests.Model;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Images;

/// <summary>
/// A small store in memory whose keys, such as <c>3/0017</c>, belong to numbered parts. Each part has boundaries around it.
/// </summary>
internal sealed class ImageStore : IDisposable
{
    internal const string Home = "/store";
    internal const int Parts = 8;

    private static readonly KeyBoundaries Boundaries =
        new(Enumerable.Range(0, Parts).Select(RangeOf).SelectMany(range => new[] { range.Begin, range.End }));

    private readonly Func<EngineOptions, EngineOptions> _adjust;

    internal ImageStore(Func<EngineOptions, EngineOptions>? adjust = null, MemoryFileSystem? files = null)
    {
        _adjust = adjust ?? (options => options);
        Open(files ?? new MemoryFileSystem { HasWindowsRules = true });
    }

    internal MemoryFileSystem Files { get; private set; } = null!;

    internal FaultyFileSystem Faulty { get; private set; } = null!;

    internal ManualScheduler Scheduler { get; private set; } = null!;

    internal LsmStore Store { get; private set; } = null!;

    internal TableSet Tables => ManifestReader.Read(Files, Home, ManifestReader.ReadCurrent(Files, Home)!.Value).Tables;

    /// <summary>The tables and temporary files that the manifest does not list.</summary>
    internal IEnumerable<string> Orphans => Files.List(Home)
        .Where(name => Path.GetExtension(name) is ".sst" or ".tmp")
        .Except(Tables.All.Select(table => FileNames.Table(table.Number)));

    internal static UserKeyRange RangeOf(int part) => new(Bytes($"{part}/"), Bytes($"{part}0"));

    internal static byte[] Key(int part, int number) => Bytes($"{part}/{number:D4}");

    internal static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    internal static byte[] ReadAll(RangeExport export)
    {
        var image = new byte[export.Length];
        Assert.Equal(image.Length, export.Read(0, image));
        return image;
    }

    /// <summary>Writes the keys of some parts, or of all, in turns.</summary>
    internal void Fill(string value, int count, params int[] parts)
    {
        for (int number = 0; number < count; number++)
        {
            foreach (int part in parts.Length > 0 ? parts : Enumerable.Range(0, Parts))
                Store.Put(Key(part, number), Bytes(value.PadRight(100))).ThrowIfRefused();
        }
    }

    internal string? Get(int part, int number) =>
        Store.Get(Key(part, number)) is { } value ? Encoding.ASCII.GetString(value).TrimEnd() : null;

    internal void Delete(int part) => Store.DeleteRange(RangeOf(part).Begin, RangeOf(part).End).ThrowIfRefused();

    /// <summary>Moves everything into level 2, with a start whose level 1 is too small for it.</summary>
    internal void Deepen(bool cuts = true)
    {
        Store.Dispose();
        EngineOptions options = Options(Files) with { LevelBaseBytes = 4096, LevelMultiplier = 10_000 };
        using (LsmStore deep = LsmStore.Open(Home, options with { Boundaries = cuts ? Boundaries : KeyBoundaries.None }))
        {
            deep.Compact();
            deep.WaitForBackgroundWork();
            deep.Compact();
        }

        Open(Files);
        Assert.Equal(Tables.All, Tables.Levels[2], (a, b) => a.Number == b.Number);
    }

    /// <summary>Flushes, and runs all work that follows.</summary>
    internal void Settle()
    {
        Store.Flush();
        Scheduler.RunAll();
    }

    internal RangeExport Export(int part) => Store.Images.Export(RangeOf(part).Begin, RangeOf(part).End);

    internal RangeImport BeginImport(int part) => Store.Images.BeginImport(RangeOf(part).Begin, RangeOf(part).End);

    internal byte[] ImageOf(int part)
    {
        using RangeExport export = Export(part);
        export.Prepare("attached"u8.ToArray());
        return ReadAll(export);
    }

    internal RangeImport Receive(int part, byte[] image)
    {
        RangeImport import = BeginImport(part);
        import.Append(image);
        import.Finish();
        return import;
    }

    internal void Replace(int part, ImageStore source)
    {
        using RangeImport import = Receive(part, source.ImageOf(part));
        import.Commit();
    }

    /// <summary>Returns the entries of a part, or all.</summary>
    internal List<KeyValuePair<byte[], byte[]>> Entries(int? part = null)
    {
        var entries = new List<KeyValuePair<byte[], byte[]>>();
        using StoreIterator iterator = Store.NewIterator(Within(part));
        for (iterator.SeekToFirst(); iterator.Valid; iterator.Next())
            entries.Add(new KeyValuePair<byte[], byte[]>(iterator.Key.ToArray(), iterator.Value.ToArray()));
        return entries;
    }

    /// <summary>Checks a part with an iterator, and with reads of single keys, which search the levels in order.</summary>
    internal void AssertSameAs(ImageStore source, int part)
    {
        StoreChecks.HoldsExactly(Store, source.Entries(part), Within(part));
        for (int number = 0; number < 100; number++)
            Assert.Equal(source.Get(part, number), Get(part, number));
    }

    /// <summary>Loses all that is not synced, and opens the store again.</summary>
    internal void Crash()
    {
        MemoryFileSystem after = Files.AfterCrash(new CrashPlan(0, 4096, 0));
        Store.Dispose();
        Open(after);
    }

    public void Dispose()
    {
        Faulty.Plan = null;
        Faulty.Done = null;
        Store.Dispose();
    }

    private static IterateOptions? Within(int? part) => part is null ? null : new IterateOptions { Prefix = Bytes($"{part}/") };

    private void Open(MemoryFileSystem files)
    {
        Files = files;
        Faulty = new FaultyFileSystem(files);
        Store = LsmStore.Open(Home, Options(Faulty));
    }

    private EngineOptions Options(IFileSystem files) => _adjust(new EngineOptions
    {
        FileSystem = files,
        Scheduler = () => Scheduler = new ManualScheduler(),
        MemtableBytes = 256 << 10,
        BlockSize = 512,
        IndexPartitionSize = 64,
        BlockCacheBytes = 0,
        ReserveBytes = 512,
        Boundaries = Boundaries,
    });
}
