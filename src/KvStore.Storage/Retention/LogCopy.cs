using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Retention;

/// <summary>
/// One read of a <see cref="LogFeed"/>. It passes batches to a sink, with the tables and images that have bypassed the log. Not
/// thread-safe.
/// <para>Invariants:
/// 1. An ingested table directly follows its notice, in the same read.
/// 2. An image directly precedes its skip record, which is in the same read as the last part. A reader thus passes the record,
///    and can release the image, only once it has all of it.</para>
/// <para>They depend on what the disk returns, so they are not asserted. <c>LogRetentionSpec</c> checks 1, and
/// <c>ImageRetentionSpec</c> 2.</para>
/// </summary>
internal sealed class LogCopy(
    StoreContext context, LogRetention.Reader reader, LogRead read, Dictionary<ulong, KeptFile> bypasses, ILogSink sink)
{
    private const int TablePartBytes = 256 << 10;

    private long _room = read.MaxBytes;

    /// <summary>The last sequence number that the reader has.</summary>
    internal ulong Last { get; private set; } = read.After;

    internal bool IsDone => Last >= read.Through || _room <= 0;

    /// <summary>Takes the next batch of the log. Returns false if the reader cannot continue with it.</summary>
    internal bool TryAdd(ulong first, int count, ReadOnlySpan<byte> operations)
    {
        ulong next = SkipRecord.NextAfter(new SequenceNumber(first), count, operations).Value;
        if (next <= Last + 1)
            return true;
        bool isSkip = SkipRecord.Read(operations) is not null;
        if (first != Last + 1 || (isSkip && read.ImageOffset is null))
            return false;
        KeptFile? kept = bypasses.GetValueOrDefault(next - 1);
        long imageOffset = Last == read.After ? read.ImageOffset ?? 0 : 0;
        if (isSkip && kept is { Kind: KeptKind.Image })
        {
            ImagePart? part = CopyImagePart(first, kept, imageOffset);
            if (part is not { IsLast: true })
                return part is not null;
        }
        else if (imageOffset != 0)
        {
            // The reader has a part of an image that this log lacks, as after an old copy of the disk was put back.
            return false;
        }

        sink.OnBatch(first, next - first, isSkip ? [] : operations);
        Last = next - 1;
        _room -= CommitLogFormat.BatchHeaderSize + operations.Length;
        if (kept is { Kind: KeptKind.IngestedTable })
            CopyTable(kept);
        return true;
    }

    private ImagePart? CopyImagePart(ulong first, KeptFile kept, long offset)
    {
        // A retried request may run beside this one, so the image is taken from the reader while it is in use.
        OpenImage? cached = reader.ExchangeImage(null);
        OpenImage image = cached?.Notice == kept.Through ? cached : context.Retention.Images.Open(kept);
        if (image.Read(offset, _room) is not { } part)
            return null;
        if (!part.IsLast)
            reader.ExchangeImage(image);
        sink.OnImagePart(first, part);
        _room -= part.Bytes.Length;
        return part;
    }

    private void CopyTable(KeptFile file)
    {
        using TableReader table = TableReader.Open(context.Files, context.PathOf(file.Name), file.Table, cache: null);
        using InternalIterator entries = table.NewIterator(fillCache: false, sequential: true);
        var part = new WriteBatch();
        for (entries.SeekToFirst(); entries.Valid; part.Clear())
        {
            for (; entries.Valid && part.Bytes < TablePartBytes; entries.Next())
                part.Put(InternalKey.UserKey(entries.Key), entries.Value);
            sink.OnBatch(file.Through + 1, 0, part.Operations);
            _room -= part.Bytes;
        }
    }
}
