using System.Buffers.Binary;
using KvStore.Parsers;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tests.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Format;

/// <summary>Any content of a store's files is read or reported as corrupt, and uses memory in proportion to its size.</summary>
public sealed class GeneratedFilesSpec
{
    private const string Path = "/000007.log";
    private const int BytesPerByte = 64;
    private static readonly FileNumber Number = new(7);

    [Fact]
    public void Any_bytes_are_a_segment_of_the_commit_log_or_damage() => ParserFuzzer.Run<StorageException>([Segment()], bytes =>
    {
        var reader = new SegmentReader(bytes, Number, Path);
        int batches = 0;
        while (reader.TryRead(out _, out _, out _))
            batches++;
        return batches > 0;
    }, BytesPerByte);

    [Fact]
    public void Any_bytes_are_the_operations_of_a_batch_or_none() => ParserFuzzer.Run(
        [new WriteBatch().Put("key"u8, "value"u8).Delete("key"u8).DeleteRange("a"u8, "b"u8).Operations.ToArray()], bytes =>
        {
            ReadOnlySpan<byte> rest = bytes;
            while (Operations.TryRead(ref rest, out _, out _, out _))
            {
                // the next one
            }

            return rest.IsEmpty;
        }, BytesPerByte);

    [Fact]
    public void Any_bytes_are_a_manifest_or_damage() => ParserFuzzer.Run<StorageException>(
        [Manifest()], bytes => ManifestReader.Edits(bytes, Number, Path).Count > 0, BytesPerByte);

    [Fact]
    public void Any_bytes_are_an_edit_of_the_tables_or_none() => ParserFuzzer.Run<InvalidDataException>(
        [Edit().Encode()], bytes => ManifestEdit.TryDecode(bytes, out ManifestEdit edit) && TableSet.Empty.With(edit) is not null,
        BytesPerByte);

    [Fact]
    public void Any_bytes_are_a_table_or_damage()
    {
        var files = new TableFiles();
        files.Write(
            7, [.. Enumerable.Range(0, 40).Select(i => Entry.Put($"key{i:D3}", 50, $"value {i}"))],
            new EngineOptions { BlockSize = 200 });
        ParserFuzzer.Run<StorageException>([files[TableFiles.PathOf(7)]], bytes =>
        {
            files[TableFiles.PathOf(7)] = bytes;
            using var table = files.Open(7);
            table.Verify();
            return true;
        }, BytesPerByte);
    }

    /// <summary>
    /// Every position in such a tail looks like the start of a record half the size of the file. Nothing is timed: checking all
    /// of them would take minutes, which would be noticed.
    /// </summary>
    [Fact]
    public void A_tail_full_of_false_record_headers_is_checked_with_bounded_work_per_header()
    {
        const int size = 8 << 20;
        byte[] manifest = [.. Manifest(), .. new byte[size]];
        for (int at = manifest.Length - size; at < manifest.Length; at += 4)
            BinaryPrimitives.WriteInt32LittleEndian(manifest.AsSpan(at), size / 2);
        Assert.Single(ManifestReader.Edits(manifest, Number, Path));

        byte[] segment = [.. Segment(), .. new byte[size]];
        for (int at = segment.Length - size; at + 12 <= segment.Length; at += 12)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(segment.AsSpan(at), CommitLogFormat.Marker(Number));
            BinaryPrimitives.WriteInt32LittleEndian(segment.AsSpan(at + 4), size / 2);
        }

        var reader = new SegmentReader(segment, Number, Path);
        while (reader.TryRead(out _, out _, out _))
        {
            // the next one
        }

        Assert.Equal(Segment().Length, reader.Offset);
    }

    private static byte[] Segment()
    {
        var files = new MemoryFileSystem();
        using (var writer = new SegmentWriter(files.Create(Path), Number))
        {
            writer.AppendOne(new SequenceNumber(1), ValueKind.Put, "key"u8, "value"u8);
            writer.AppendOne(new SequenceNumber(2), ValueKind.Delete, "key"u8, default);
        }

        return ManifestReader.ReadAll(files, Path);
    }

    private static byte[] Manifest()
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory("/store");
        ManifestWriter.Begin(files, "/store", Number, Edit()).Dispose();
        return ManifestReader.ReadAll(files, $"/store/{FileNames.Manifest(Number)}");
    }

    private static ManifestEdit Edit()
    {
        var edit = new ManifestEdit
        {
            NextFile = new FileNumber(12),
            LastSequence = new SequenceNumber(9),
            FirstLog = new FileNumber(4),
        };
        edit.Added.Add((0, new TableInfo
        {
            Number = new FileNumber(10),
            FileSize = 1000,
            Smallest = InternalKey.ToArray("a"u8, new SequenceNumber(9), ValueKind.Put),
            Largest = InternalKey.ToArray("m"u8, new SequenceNumber(1), ValueKind.Put),
            SmallestSequence = new SequenceNumber(1),
            LargestSequence = new SequenceNumber(9),
            Entries = 300,
            Tombstones = 2,
            RangeTombstones = 1,
            RawBytes = 5000,
        }));
        return edit;
    }
}
