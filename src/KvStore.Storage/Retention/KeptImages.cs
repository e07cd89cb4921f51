using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Retention;

/// <summary>
/// The files that keep an image for the readers of the commit log: its contents, and a hard link to each of its tables
/// (docs/internals/cuts.md). Owned by <see cref="LogRetention"/>. It has no state; calls block on the disk.
/// <para>Invariants:
/// 1. The files are durable before the manifest edit, and the name of the contents then says how to recognize that edit.
/// 2. After a crash, an image is kept if and only if the store had replaced its range.</para>
/// <para>They describe files and crashes, so they are not asserted. <c>ImageRetentionSpec</c> checks them.</para>
/// </summary>
internal sealed class KeptImages(IFileSystem files, string directory)
{
    private const string AddingSuffix = ".adding", RemovingSuffix = ".removing";
    private const string ImageSuffix = ".image", TableSuffix = ".imported";

    /// <summary>Names the files of a replacement, with the unconfirmed contents first. Creates none.</summary>
    /// <param name="image">The image.</param>
    /// <param name="notice">The last number of its skip record.</param>
    /// <param name="removed">A table that the edit removes, which identifies the edit if the image has no table.</param>
    internal static List<KeptFile> FilesOf(ImageContents image, SequenceNumber notice, FileNumber? removed)
    {
        string name = image.Tables is [var added, ..]
            ? $"{notice}-{added.Number}{AddingSuffix}"
            : $"{notice}-{removed!.Value}{RemovingSuffix}";
        return
        [
            new KeptFile(KeptKind.Image, name, notice.Value, image.Encode().Length),
            .. image.Tables.Select(table => new KeptFile(
                KeptKind.ImportedTable, LinkName(notice.Value, table.Number), notice.Value, table.FileSize, table.Number)),
        ];
    }

    /// <summary>Creates the files of <see cref="FilesOf"/> durably.</summary>
    internal void Create(ImageContents image, List<KeptFile> kept)
    {
        using (IWritableFile contents = files.Create(PathOf(kept[0].Name)))
        {
            contents.Append(ImageFrame.Encode(image.Encode()));
            contents.Sync();
        }

        foreach (KeptFile link in kept.Skip(1))
            files.Link(PathOf(FileNames.Table(link.Table)), PathOf(link.Name));
        files.SyncDirectory(directory);
    }

    /// <summary>Durably records that the edit was made. Afterwards, a compaction may change the table that showed it.</summary>
    internal KeptFile Confirm(KeptFile contents)
    {
        string name = Path.ChangeExtension(contents.Name, ImageSuffix);
        files.Rename(PathOf(contents.Name), PathOf(name));
        files.SyncDirectory(directory);
        return contents with { Name = name };
    }

    /// <summary>Durably deletes those of the files that exist.</summary>
    internal void Delete(IReadOnlyList<string> names)
    {
        foreach (string name in names.Where(name => files.Exists(PathOf(name))))
            files.Delete(PathOf(name));
        if (names.Count > 0)
            files.SyncDirectory(directory);
    }

    /// <summary>Returns the files of the replacements that were made, and deletes the others.</summary>
    /// <param name="names">The directory's files.</param>
    /// <param name="listed">The manifest's tables. No compaction may have run since the store was opened.</param>
    /// <param name="hasReaders">Without readers, all files are deleted.</param>
    internal List<KeptFile> Recover(IReadOnlyList<string> names, HashSet<FileNumber> listed, bool hasReaders)
    {
        List<KeptFile> kept = [];
        List<string> unneeded = [];

        // The contents come first, because they decide about the links.
        foreach (string name in names.Order(StringComparer.Ordinal).OrderBy(name => Path.GetExtension(name) == TableSuffix))
        {
            string suffix = Path.GetExtension(name);
            bool isOfImage = suffix is AddingSuffix or RemovingSuffix or ImageSuffix or TableSuffix;
            if (!isOfImage || KeptFile.ParseTable(name, suffix) is not var (notice, table))
                continue;
            bool wasReplaced = suffix switch
            {
                AddingSuffix => listed.Contains(table),
                RemovingSuffix => !listed.Contains(table),
                TableSuffix => kept.Exists(file => file.Through == notice),
                _ => true,
            };
            if (!hasReaders || !wasReplaced)
            {
                unneeded.Add(name);
                continue;
            }

            using IRandomAccessFile opened = files.OpenRead(PathOf(name));
            KeptKind kind = suffix == TableSuffix ? KeptKind.ImportedTable : KeptKind.Image;
            kept.Add(new KeptFile(kind, name, notice, opened.Length, table));
        }

        Delete(unneeded);
        return kept.ConvertAll(file => Path.GetExtension(file.Name) is AddingSuffix or RemovingSuffix ? Confirm(file) : file);
    }

    /// <summary>Opens an image, which has the same bytes every time.</summary>
    /// <exception cref="CorruptionException">One of its files is damaged or missing.</exception>
    internal OpenImage Open(KeptFile kept)
    {
        ImageContents contents = ReadContents(PathOf(kept.Name));
        if (contents.Tables.Select(table => LinkPath(table.Number)).FirstOrDefault(path => !files.Exists(path)) is { } missing)
            throw new CorruptionException(missing, 0, "the file is missing");
        return new OpenImage(kept.Through, contents.Range, ImageStream.Open(files, contents, LinkPath));

        string LinkPath(FileNumber table) => PathOf(LinkName(kept.Through, table));
    }

    private static string LinkName(ulong notice, FileNumber table) => $"{new SequenceNumber(notice)}-{table}{TableSuffix}";

    private ImageContents ReadContents(string path)
    {
        using IRandomAccessFile file = files.OpenRead(path);
        var bytes = new byte[Math.Min(file.Length, ImageFrame.MaxBytes)];
        var frame = new ImageFrame();
        try
        {
            for (ReadOnlySpan<byte> rest = bytes.AsSpan(0, file.Read(0, bytes)); !rest.IsEmpty && frame.Bytes is null;)
                rest = rest[frame.Take(rest)..];
            return ImageContents.Decode(frame.Bytes) ?? throw new InvalidDataException("it is not the contents of an image");
        }
        catch (InvalidDataException e)
        {
            throw new CorruptionException(path, 0, e.Message);
        }
    }

    private string PathOf(string name) => $"{directory}/{name}";
}
