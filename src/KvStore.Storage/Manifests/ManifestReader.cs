using System.Buffers.Binary;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Manifests;

/// <summary>The state that a manifest records.</summary>
internal sealed record ManifestState(TableSet Tables, FileNumber NextFile, SequenceNumber LastSequence, FileNumber FirstLog)
{
    /// <summary>Whether an unreadable last edit was dropped.</summary>
    internal bool IsTorn { get; init; }
}

/// <summary>
/// Reads the manifest that CURRENT names. A torn last edit never took effect and is dropped. Anything else that is unreadable
/// throws <see cref="CorruptionException"/>, because an incomplete table list would resurrect old values.
/// </summary>
internal static class ManifestReader
{
    /// <summary>The size limits of CURRENT and of a manifest. The largest manifest has room for millions of tables.</summary>
    private const int LongestCurrent = 64, LongestManifest = 1 << 30;

    /// <summary>Returns the number of the current manifest, or null if there is no store yet.</summary>
    internal static FileNumber? ReadCurrent(IFileSystem files, string directory)
    {
        string path = $"{directory}/{FileNames.Current}";
        if (!files.Exists(path))
            return null;
        string text = System.Text.Encoding.ASCII.GetString(ReadAll(files, path, LongestCurrent));
        string[] parts = text.TrimEnd('\n').Split(' ');
        if (parts.Length == 2 && text.EndsWith('\n') && parts[1] == Checksum(parts[0])
            && FileNames.TryParse(parts[0], out StoreFileKind kind, out FileNumber number) && kind == StoreFileKind.Manifest)
        {
            return number;
        }

        throw new CorruptionException(path, 0, "it does not name a manifest with the right checksum");
    }

    internal static string CurrentText(FileNumber manifest)
    {
        string name = FileNames.Manifest(manifest);
        return $"{name} {Checksum(name)}\n";
    }

    internal static ManifestState Read(IFileSystem files, string directory, FileNumber number)
    {
        string path = $"{directory}/{FileNames.Manifest(number)}";
        if (!files.Exists(path))
            throw new CorruptionException(path, 0, "CURRENT names it, but it does not exist");
        byte[] bytes = ReadAll(files, path);
        List<(long Offset, ManifestEdit Edit)> edits = Edits(bytes, number, path);
        if (edits.Count == 0)
            throw new CorruptionException(path, ManifestFormat.HeaderSize, "its first edit, the whole set, cannot be read");

        // Building a set for each edit would take time in proportion to the tables times the edits.
        ManifestEdit whole = Combine(edits, path);
        long lastOffset = edits[^1].Offset;
        try
        {
            return new ManifestState(
                TableSet.Empty.With(whole),
                whole.NextFile ?? new FileNumber(1),
                whole.LastSequence ?? SequenceNumber.Zero,
                whole.FirstLog ?? new FileNumber(0))
            {
                IsTorn = HasRoom(bytes, (int)lastOffset, out int length)
                    && lastOffset + ManifestFormat.RecordHeaderSize + length < bytes.Length,
            };
        }
        catch (InvalidDataException e)
        {
            throw new CorruptionException(path, lastOffset, e.Message);
        }
    }

    /// <summary>The edits in order, each with its offset.</summary>
    internal static List<(long Offset, ManifestEdit Edit)> Edits(ReadOnlySpan<byte> bytes, FileNumber number, string path)
    {
        CheckHeader(bytes, number, path);
        var edits = new List<(long, ManifestEdit)>();
        int at = ManifestFormat.HeaderSize;
        while (IsRecord(bytes, at, number, out int length))
        {
            if (!ManifestEdit.TryDecode(bytes.Slice(at + ManifestFormat.RecordHeaderSize, length), out ManifestEdit edit))
                throw new UnsupportedFormatException(path, $"the edit at offset {at} has a part that this release does not know");
            edits.Add((at, edit));
            at += ManifestFormat.RecordHeaderSize + length;
        }

        CheckTail(bytes, at, number, path);
        return edits;
    }

    internal static byte[] ReadAll(IFileSystem files, string path, int longest = LongestManifest)
    {
        using IRandomAccessFile file = files.OpenRead(path);
        if (file.Length > longest)
            throw new CorruptionException(path, longest, $"it has {file.Length} bytes, but the limit is {longest}");
        var bytes = new byte[file.Length];
        int read = file.Read(0, bytes);
        return read == bytes.Length ? bytes : throw new CorruptionException(path, read, "the file is shorter than its length");
    }

    /// <summary>Returns one edit that has the same effect on an empty set as all the edits.</summary>
    private static ManifestEdit Combine(List<(long Offset, ManifestEdit Edit)> edits, string path)
    {
        var whole = new ManifestEdit();
        var tables = new Dictionary<FileNumber, (int Level, TableInfo Table)>();
        foreach ((long offset, ManifestEdit edit) in edits)
        {
            foreach ((int level, FileNumber table) in edit.Removed)
            {
                bool wasListed = tables.Remove(table, out (int Level, TableInfo Table) listed);
                if (!wasListed || listed.Level != level)
                    throw new CorruptionException(path, offset, $"table {table} is not in level {level}");
            }

            foreach ((int level, TableInfo table) in edit.Added)
            {
                bool isNew = tables.TryAdd(table.Number, (level, table));
                if (!isNew)
                    throw new CorruptionException(path, offset, $"table {table.Number} is listed twice");
            }

            whole.NextFile = edit.NextFile ?? whole.NextFile;
            whole.LastSequence = edit.LastSequence ?? whole.LastSequence;
            whole.FirstLog = edit.FirstLog ?? whole.FirstLog;
        }

        whole.Added.AddRange(tables.Values);
        return whole;
    }

    private static string Checksum(string name) =>
        Crc32C.Of(System.Text.Encoding.ASCII.GetBytes(name)).ToString("x8", System.Globalization.CultureInfo.InvariantCulture);

    private static void CheckHeader(ReadOnlySpan<byte> bytes, FileNumber number, string path)
    {
        if (bytes.Length < ManifestFormat.HeaderSize)
            throw new CorruptionException(path, bytes.Length, "the file ends within its header");
        if (!bytes.StartsWith(ManifestFormat.Magic))
            throw new UnsupportedFormatException(path, "it is not a manifest of this engine");
        uint stored = BinaryPrimitives.ReadUInt32LittleEndian(bytes[28..]);
        if (Crc32C.Mask(Crc32C.Of(bytes[..28])) != stored)
            throw new CorruptionException(path, 0, "the header fails its checksum");
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (version != ManifestFormat.Version)
            throw new UnsupportedFormatException(
                path, $"its manifest format is {version}, and this release reads {ManifestFormat.Version}");
        if (BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]) != number.Value)
            throw new CorruptionException(path, 16, "the header names another manifest");
    }

    private static bool HasRoom(ReadOnlySpan<byte> bytes, int at, out int length)
    {
        length = 0;
        if (at + ManifestFormat.RecordHeaderSize > bytes.Length)
            return false;
        length = BinaryPrimitives.ReadInt32LittleEndian(bytes[(at + 4)..]);
        return length > 0 && length <= bytes.Length - at - ManifestFormat.RecordHeaderSize;
    }

    private static bool IsRecord(ReadOnlySpan<byte> bytes, int at, FileNumber number, out int length)
    {
        if (!HasRoom(bytes, at, out length))
            return false;
        uint crc = Crc32C.Append(ManifestFormat.Seed(number, at), bytes.Slice(at + 4, 4 + length));
        return Crc32C.Mask(crc) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..]);
    }

    /// <summary>
    /// Checks that the tail is a torn write. Each edit is synced before the next is written, so only the last can be torn. A
    /// valid edit after it, or a single flipped bit in it, means corruption.
    /// </summary>
    private static void CheckTail(ReadOnlySpan<byte> bytes, int at, FileNumber number, string path)
    {
        var checksums = new PartialChecksums(bytes);
        for (int later = at + 1; later < bytes.Length; later++)
        {
            if (HasRoom(bytes, later, out int length)
                && Crc32C.Mask(checksums.Append(ManifestFormat.Seed(number, later), later + 4, 4 + length))
                    == BinaryPrimitives.ReadUInt32LittleEndian(bytes[later..]))
                throw new CorruptionException(path, at, "an edit is unreadable, and a later one is good");
        }

        if (at + ManifestFormat.RecordHeaderSize >= bytes.Length)
            return;
        uint stored = BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..]);
        ReadOnlySpan<byte> rest = bytes[(at + 4)..];
        int whole = BinaryPrimitives.ReadInt32LittleEndian(rest);
        int plausible = whole > 0 && whole <= rest.Length - 4 ? whole : rest.Length - 4;
        if (SingleBitDamage.Explains(rest[..(4 + plausible)], ManifestFormat.Seed(number, at), stored)
            || SingleBitDamage.Explains(rest, ManifestFormat.Seed(number, at), stored))
        {
            throw new CorruptionException(path, at, "the last edit fails its checksum by one bit");
        }
    }
}
