using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Tests.Images;
using KvStore.Storage.Tests.Model;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Crashes;

/// <summary>
/// Crashes an export and a replacement after each call that changes files, and fails each of their calls. The store must open
/// with the old contents of the range or the new ones, and without orphans.
/// </summary>
public sealed class ImageCrashSpec : IDisposable
{
    private const int Part = 3;
    private readonly ImageStore _source = new(Small);
    private readonly byte[] _image;

    public ImageCrashSpec()
    {
        _source.Fill("deep", 30);
        _source.Deepen();
        _source.Store.DeleteRange(ImageStore.Key(Part, 20), ImageStore.Key(Part + 1, 5));
        _source.Fill("upper", 3);
        _image = _source.ImageOf(Part);
    }

    public void Dispose() => _source.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replacement_is_atomic_and_durable_at_any_crash(bool hasData)
    {
        using ImageStore target = Target(hasData);
        List<KeyValuePair<byte[], byte[]>> before = target.Entries();
        List<MemoryFileSystem> crashes = Watch(target);
        Replace(target);
        int unacknowledged = crashes.Count;
        crashes.Add(target.Files.AfterCrash(new CrashPlan(0, 4096, 0)));
        target.Settle();
        target.AssertSameAs(_source, Part);

        Assert.True(unacknowledged > 40, $"only {unacknowledged} points were crashed");
        for (int i = 0; i < crashes.Count; i++)
            CheckReopened(crashes[i], i < unacknowledged ? before : null, target.Entries());
    }

    [Fact]
    public void A_crash_during_an_export_leaves_no_files()
    {
        List<MemoryFileSystem> crashes = Watch(_source);
        _source.ImageOf(Part);
        Assert.NotEmpty(crashes);
        foreach (MemoryFileSystem files in crashes)
            CheckReopened(files, null, _source.Entries());
    }

    [Fact]
    public void An_uncommitted_image_is_not_taken_for_a_lost_flush_after_a_torn_edit()
    {
        using ImageStore target = Target(hasData: false);
        using RangeImport import = target.Receive(Part, _image);
        MemoryFileSystem files = target.Files.Clone();
        FileNumber manifest = Storage.Manifests.ManifestReader.ReadCurrent(files, ImageStore.Home)!.Value;
        string path = $"{ImageStore.Home}/{FileNames.Manifest(manifest)}";
        using (IWritableFile file = files.OpenWrite(path))
            file.WriteAt(files.LengthOf(path), [1, 2, 3]);
        CheckReopened(files, null, []);
    }

    [Theory]
    [InlineData(Fault.IOError)]
    [InlineData(Fault.NoSpace)]
    internal void A_failed_call_leaves_the_old_contents_or_the_new(Fault fault)
    {
        using ImageStore unharmed = Target(hasData: true);
        List<KeyValuePair<byte[], byte[]>> before = unharmed.Entries();
        long first = unharmed.Faulty.Calls;
        Replace(unharmed);
        long last = unharmed.Faulty.Calls;
        for (long failing = first; failing <= last; failing++)
        {
            using ImageStore target = Target(hasData: true);
            target.Entries();
            target.Faulty.Plan = call => call.Number == failing ? fault : Fault.None;
            Exception? failure = Record.Exception(() => Replace(target));
            target.Faulty.Plan = null;
            Assert.True(failure is null or StorageException, $"call {failing}: {failure}");
            if (failure is not StoreFailedException)
                StoreChecks.HoldsExactly(target.Store, failure is null ? unharmed.Entries() : before);
            CheckReopened(target.Files.Clone(), failure is null ? null : before, unharmed.Entries());
        }
    }

    private static EngineOptions Small(EngineOptions options) => options with { MemtableBytes = 16 << 10 };

    private static ImageStore Target(bool hasData)
    {
        var target = new ImageStore(Small);
        if (!hasData)
            return target;
        target.Fill("deep", 8);
        target.Deepen(cuts: false);
        target.Store.DeleteRange(ImageStore.Key(Part - 1, 4), ImageStore.Key(Part, 4));
        target.Settle();
        target.Fill("unflushed", 2);
        return target;
    }

    private static List<MemoryFileSystem> Watch(ImageStore store)
    {
        var crashes = new List<MemoryFileSystem>();
        store.Faulty.Done = call =>
        {
            int seed = (int)call.Number;
            CrashPlan[] fates = [new(0, 4096, seed), new(1, 4096, seed), new(0.5, 512, seed), new(0.5, 4096, seed + 1)];
            if (call.Changes)
                crashes.AddRange(fates.Select(store.Files.AfterCrash));
        };
        return crashes;
    }

    /// <summary>The old contents are null if they may no longer appear.</summary>
    private static void CheckReopened(
        MemoryFileSystem files, List<KeyValuePair<byte[], byte[]>>? before, List<KeyValuePair<byte[], byte[]>> after)
    {
        using var opened = new ImageStore(Small, files);
        Assert.Empty(opened.Orphans);
        bool isOld = before is not null && opened.Entries().Count == before.Count;
        StoreChecks.HoldsExactly(opened.Store, isOld ? before! : after);
        opened.Store.Put(ImageStore.Key(Part, 0), "after"u8);
        opened.Store.Compact();
        Assert.Equal("after", opened.Get(Part, 0));
    }

    private void Replace(ImageStore target)
    {
        using RangeImport import = target.BeginImport(Part);
        import.Append(_image);
        import.Finish();
        import.Commit();
    }
}
