using KvStore.Storage;
using KvStore.Storage.Format;
using OperationCodec = KvStore.Storage.CommitLog.Operations;

namespace KvStore.Data.Backups;

/// <summary>A batch of a node's commit log, or a part of a table that the node ingested after the previous batch.</summary>
/// <param name="First">The sequence number after the previous entry's last.</param>
/// <param name="Count">The sequence numbers that it uses: one for each operation, but none in a table.</param>
/// <param name="Operations">The operations, in the engine's encoding.</param>
internal readonly record struct LogEntry(ulong First, int Count, ReadOnlyMemory<byte> Operations)
{
    public ulong Last => First + (ulong)Count - 1;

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

    /// <exception cref="BackupException">The operations are malformed.</exception>
    public void AddTo(WriteBatch batch)
    {
        for (var rest = Operations.Span; !rest.IsEmpty;)
        {
            if (!OperationCodec.TryRead(ref rest, out var kind, out var key, out var value)) throw LogEntries.Malformed();
            if (kind == ValueKind.Put) batch.Put(key, value);
            else if (kind == ValueKind.Delete) batch.Delete(key);
            else if (key.SequenceCompareTo(value) < 0) batch.DeleteRange(key, value);
            else throw LogEntries.Malformed();
        }
    }
}
