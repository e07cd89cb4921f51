using System.Buffers.Binary;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Images;

/// <summary>
/// Presents table files as the byte stream of an image (docs/internals/formats/engine.md#image), which a
/// <see cref="RangeImport"/> accepts. It needs no open store. The files must exist until it is disposed. Calls block on the disk.
/// Not thread-safe.
/// <para>Invariant: the bytes of a table pass unchanged, so the receiver's check covers the source's disk too.</para>
/// <para>It depends on what the disk returns, so it is not asserted. <c>ImageDamageSpec</c> checks it.</para>
/// </summary>
internal sealed class ImageStream : IDisposable
{
    private readonly IFileSystem _files;
    private readonly ImageContents _contents;
    private readonly Func<FileNumber, string> _pathOf;
    private readonly Action<FileNumber, CorruptionException>? _onDamage;
    private readonly List<Part> _parts = [];
    private readonly List<long> _starts = [];
    private TableFile? _open;

    private ImageStream(
        IFileSystem files, ImageContents contents, Func<FileNumber, string> pathOf,
        Action<FileNumber, CorruptionException>? onDamage)
    {
        _files = files;
        _contents = contents;
        _pathOf = pathOf;
        _onDamage = onDamage;
    }

    internal long Length { get; private set; }

    /// <summary>Reads the indexes of the tables. The same arguments always give the same bytes.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="contents">The range and the tables.</param>
    /// <param name="pathOf">Returns the path of a table's file, which may have any name.</param>
    /// <param name="attachment">Becomes <see cref="RangeImport.Attachment"/>.</param>
    /// <param name="onDamage">Called with the table in which a read fails.</param>
    /// <exception cref="CorruptionException">The footer or the index of a table is damaged.</exception>
    internal static ImageStream Open(
        IFileSystem files, ImageContents contents, Func<FileNumber, string> pathOf, ReadOnlySpan<byte> attachment = default,
        Action<FileNumber, CorruptionException>? onDamage = null)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(attachment.Length, ImageFrame.MaxBytes);
        var stream = new ImageStream(files, contents, pathOf, onDamage);
        stream.AddFrame(contents.Encode());
        stream.AddFrame(attachment);
        foreach (ImageTable table in contents.Tables)
        {
            stream.Inspect(table, file => stream.AddFrame(SizesOf(TableLayout.BlocksOf(file))));
            stream.Add(new Part(table.FileSize, Frame: null, table.Number));
        }

        return stream;
    }

    /// <summary>Fills the target from an offset. Returns the bytes read, which are fewer only at the end.</summary>
    internal int Read(long offset, Span<byte> target)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        int read = 0;
        while (read < target.Length && offset + read < Length)
        {
            int found = _starts.BinarySearch(offset + read);
            int index = found >= 0 ? found : ~found - 1;
            Part part = _parts[index];
            long within = offset + read - _starts[index];
            Span<byte> piece = target.Slice(read, (int)Math.Min(target.Length - read, part.Length - within));
            if (part.Frame is { } frame)
                frame.AsSpan((int)within, piece.Length).CopyTo(piece);
            else
                KeepOpen(part.Table).ReadExactly(within, piece);
            read += piece.Length;
        }

        return read;
    }

    /// <summary>Checks every checksum of the tables, as the receiver does.</summary>
    /// <exception cref="CorruptionException">A table is damaged.</exception>
    internal void Verify() => VerifyTablesEndingIn(0, Length);

    /// <summary>Checks every checksum of the tables whose last bytes are in a part of the stream.</summary>
    /// <exception cref="CorruptionException">A table is damaged.</exception>
    internal void VerifyTablesEndingIn(long offset, long length)
    {
        IEnumerable<long> ends =
            from part in _parts.Index()
            where part.Item.Frame is null
            select _starts[part.Index] + part.Item.Length;
        foreach ((ImageTable table, long end) in _contents.Tables.Zip(ends))
        {
            if (end <= offset || end > offset + length)
                continue;
            Inspect(table, file =>
            {
                using var window = new ReadAheadWindow(file);
                TableLayout.BlocksOf(file).ForEach(window.Check);
            });
        }
    }

    /// <summary>Closes the open file. A later read opens it again.</summary>
    public void Dispose()
    {
        _open?.Dispose();
        _open = null;
    }

    private static byte[] SizesOf(List<BlockLocation> blocks)
    {
        var sizes = new byte[blocks.Count * sizeof(int)];
        for (int i = 0; i < blocks.Count; i++)
            BinaryPrimitives.WriteInt32LittleEndian(sizes.AsSpan(i * sizeof(int)), blocks[i].Size);
        return sizes;
    }

    private void AddFrame(ReadOnlySpan<byte> bytes)
    {
        byte[] frame = ImageFrame.Encode(bytes);
        Add(new Part(frame.Length, frame, default));
    }

    private void Add(Part part)
    {
        _parts.Add(part);
        _starts.Add(Length);
        Length += part.Length;
    }

    /// <summary>Runs a check of a table's file, and reports whatever makes it unreadable as damage.</summary>
    private void Inspect(ImageTable table, Action<TableFile> check)
    {
        using TableFile file = OpenFile(table.Number);
        if (file.Length != table.FileSize)
            throw file.Damaged(0, $"it has {file.Length} bytes instead of {table.FileSize}");
        try
        {
            check(file);
        }
        catch (StorageException e) when (e is UnsupportedFormatException or StorageIOException)
        {
            throw file.Damaged(0, e.Message);
        }
    }

    private TableFile KeepOpen(FileNumber table)
    {
        if (_open?.Number != table)
            Dispose();
        return _open ??= OpenFile(table);
    }

    private TableFile OpenFile(FileNumber table) =>
        new(_files.OpenRead(_pathOf(table)), table, cache: null) { OnDamage = damage => _onDamage?.Invoke(table, damage) };

    /// <summary>A frame, or else the file of a table.</summary>
    private readonly record struct Part(long Length, byte[]? Frame, FileNumber Table);
}
