using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Retention;
using OperationCodec = KvStore.Storage.CommitLog.Operations;

namespace KvStore.Backups.Full;

/// <summary>A batch or a skip of a node's commit log, or a part of an ingested table or of an image.</summary>
/// <param name="First">The sequence number after the previous entry's last.</param>
/// <param name="Count">The sequence numbers that it uses: one for each operation of a batch, and none for a part.</param>
/// <param name="Operations">The operations, in the engine's encoding. A skip and a part of an image have none.</param>
internal readonly record struct LogEntry(ulong First, ulong Count, ReadOnlyMemory<byte> Operations)
{
    public ulong Last => First + Count - 1;

    /// <summary>Null unless the entry is a part of an image. The last part replaces the image's range.</summary>
    public ImagePart? Image { get; init; }

    /// <summary>Null unless the entry is a mark.</summary>
    public CutMark? Mark
    {
        get
        {
            var rest = Operations.Span;
            return Count == 1 && OperationCodec.TryRead(ref rest, out _, out var key, out var value)
                && key.SequenceEqual(DataKeys.Mark) ? CutMark.Read(value) : null;
        }
    }

    /// <summary>A table follows its notice, but an image precedes its record.</summary>
    public bool IsInCheckpointAt(ulong sequence) => (Image is null ? Last : First) <= sequence;

    /// <exception cref="BackupException">The operations are malformed.</exception>
    public void AddTo(WriteBatch batch)
    {
        for (var rest = Operations.Span; !rest.IsEmpty;)
        {
            if (!OperationCodec.TryRead(ref rest, out var kind, out var key, out var value)) throw LogEntries.Malformed();
            if (kind is ValueKind.Put or ValueKind.Patch) batch.Store(kind, key, value);
            else if (kind == ValueKind.Delete) batch.Delete(key);
            else if (key.SequenceCompareTo(value) < 0) batch.DeleteRange(key, value);
            else throw LogEntries.Malformed();
        }
    }
}
