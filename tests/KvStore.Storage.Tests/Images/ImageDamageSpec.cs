using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Images;

/// <summary>Images that are damaged, malformed or too large are refused, and leave nothing behind.</summary>
public sealed class ImageDamageSpec : IDisposable
{
    private const int Part = 3;
    private readonly ImageStore _source = new(options => options with { OnDamage = () => { }, BlockSize = 64 });
    private readonly ImageStore _target = new();

    public ImageDamageSpec()
    {
        _source.Fill("deep", 50, Part, Part + 1);
        _source.Deepen();
        _source.Store.DeleteRange(ImageStore.Key(Part, 3), ImageStore.Key(Part, 5));
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public void A_flipped_bit_in_any_byte_is_found()
    {
        byte[] image = _source.ImageOf(Part);
        for (int at = 0; at < image.Length; at++)
        {
            image[at] ^= (byte)(1 << (at % 8));
            AssertRefused(image);
            image[at] ^= (byte)(1 << (at % 8));
        }
    }

    [Fact]
    public void Missing_and_extra_bytes_are_found()
    {
        byte[] image = _source.ImageOf(Part);
        for (int length = 0; length < image.Length; length += 7)
            AssertRefused(image[..length]);
        AssertRefused(image[..^1]);
        AssertRefused([.. image, 0]);
    }

    [Fact]
    public void The_image_of_another_range_is_refused() => AssertRefused(_source.ImageOf(Part + 1));

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 0)]
    public void Tables_outside_the_range_or_over_each_other_are_refused(int first, int second)
    {
        ImageTable[] deep = [.. _source.Tables.Levels[2].Select(table => new ImageTable(2, table.Number, table.FileSize))];
        var contents = new ImageContents(ImageStore.RangeOf(Part), [deep[first], deep[second]]);
        using ImageStream stream = ImageStream.Open(_source.Files, contents, PathOf);
        var image = new byte[stream.Length];
        stream.Read(0, image);
        AssertRefused(image);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(77)]
    public void An_image_may_be_read_and_appended_in_pieces_of_any_size(int size)
    {
        using RangeExport export = _source.Export(Part);
        export.Prepare(default);
        using RangeImport import = _target.BeginImport(Part);
        var piece = new byte[size];
        for (long offset = 0; offset < export.Length; offset += size)
            import.Append(piece.AsSpan(0, export.Read(offset, piece)));
        import.Finish();
        import.Commit();
        _target.AssertSameAs(_source, Part);
        Assert.Empty(_target.Store.Verify());
    }

    [Fact]
    public void A_damaged_block_of_the_source_is_not_certified_and_the_source_then_finds_it()
    {
        string path = PathOf(_source.Tables.Levels[2][0].Number);
        using RangeExport export = _source.Export(Part);
        export.Prepare(default);
        export.Verify();
        _source.Files.FlipBit(path, 8 * 1000);

        AssertRefused(ImageStore.ReadAll(export));

        Assert.Empty(_source.Store.Statistics().Damage);
        Assert.Equal(path, Assert.Throws<CorruptionException>(export.Verify).File);
        Assert.Equal(path, Assert.Single(_source.Store.Statistics().Damage).File);
    }

    [Fact]
    public void A_source_with_a_damaged_footer_exports_nothing()
    {
        TableInfo table = _source.Tables.Levels[2][0];
        _source.Files.FlipBit(PathOf(table.Number), (8 * table.FileSize) - 1);
        Assert.Throws<CorruptionException>(() => _source.ImageOf(Part));
        Assert.Single(_source.Store.Statistics().Damage);
        Assert.Empty(_source.Orphans);
    }

    [Fact]
    public void An_import_leaves_the_reserve_and_the_room_for_writes()
    {
        byte[] image = _source.ImageOf(Part);
        _target.Scheduler.RunAll();
        _target.Files.CapacityBytes = long.MaxValue - _target.Files.FreeBytes(ImageStore.Home) + (2 * image.Length);
        using RangeImport import = _target.BeginImport(Part);

        Assert.Throws<DiskFullException>(() => import.Append(image));

        Assert.Empty(_target.Orphans);
        Assert.True(_target.Files.Exists($"{ImageStore.Home}/{FileNames.Reserve}"));
        Assert.True(_target.Store.Put("a"u8, "1"u8).IsDone);
    }

    [Fact]
    public void A_commit_that_finds_the_disk_full_changes_nothing_and_may_be_repeated()
    {
        _target.Fill("local", 10);
        _target.Settle();
        using StoreSnapshot snapshot = _target.Store.Snapshot();
        using RangeImport import = _target.Receive(Part, _source.ImageOf(Part));
        _target.Faulty.Plan = call =>
            call.Path.Contains("MANIFEST", StringComparison.Ordinal) && call.Operation == FileOperation.Write
                ? Fault.NoSpace
                : Fault.None;

        Assert.Throws<DiskFullException>(import.Commit);
        Assert.Equal("local"u8.ToArray(), _target.Store.Get(ImageStore.Key(Part, 0), snapshot)![..5]);

        _target.Faulty.Plan = null;
        import.Commit();
        _target.Scheduler.RunAll();
        Assert.Empty(_target.Orphans);
        _target.Crash();
        _target.AssertSameAs(_source, Part);
    }

    private static string PathOf(FileNumber table) => $"{ImageStore.Home}/{FileNames.Table(table)}";

    private void AssertRefused(byte[] image)
    {
        using RangeImport import = _target.BeginImport(Part);
        Assert.Throws<CorruptionException>(() =>
        {
            import.Append(image);
            import.Finish();
        });
        Assert.Throws<CorruptionException>(import.Commit);
        Assert.Empty(_target.Orphans);
    }
}
