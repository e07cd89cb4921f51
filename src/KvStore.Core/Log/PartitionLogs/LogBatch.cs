using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>The value of one slot: resulting rows, never commands, so members need not be able to run them. Immutable.</summary>
internal sealed class LogBatch
{
    /// <summary>The maximum encoded size. It fits a link's queue, and twice that fits a batch of the engine.</summary>
    public const int MaxBytes = 25 << 20;

    private const int Format = 1;

    private LogBatch(RowWrite[] writes, LogAgenda agenda, bool isVerified, ReadOnlyMemory<byte> encoded) =>
        (Writes, Agenda, IsVerified, Encoded) = (writes, agenda, isVerified, encoded);

    public IReadOnlyList<RowWrite> Writes { get; }

    public LogAgenda Agenda { get; }

    /// <summary>Whether the members compare checksums of their rows as of this batch.</summary>
    public bool IsVerified { get; }

    /// <summary>The form in which it is sent and stored.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    public static LogBatch Of(RowWrite[] writes, LogAgenda agenda, bool isVerified = false)
    {
        var size = 80L;
        foreach (var write in writes) size += write.Bytes + 8;
        var fields = new FieldBuffer((int)size);
        fields.Count(Format);
        agenda.Write(fields);
        fields.Flag(isVerified);
        RowWrite.WriteAll(fields, writes);
        return new LogBatch(writes, agenda, isVerified, fields.Written);
    }

    /// <summary>Returns null if the bytes are malformed. The batch shares their memory.</summary>
    public static LogBatch? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == Format);
        var (agenda, isVerified, writes) = (LogAgenda.Read(ref reader), reader.Flag(), RowWrite.ReadAll(ref reader));
        return reader.IsDone ? new LogBatch(writes, agenda, isVerified, bytes) : null;
    }
}
