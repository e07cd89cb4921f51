using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>The value of one slot: resulting rows, never commands, so members need not be able to run them. Immutable.</summary>
internal sealed class LogBatch
{
    /// <summary>The maximum encoded size. It fits a link's queue, and twice that fits a batch of the engine.</summary>
    public const int MaxBytes = 25 << 20;

    /// <summary>From this size, the memory of a batch matters more than a message or a store.</summary>
    public const int LargeBytes = 256 << 10;

    private const int Format = 1, FormatWithOrigin = 2;

    private LogBatch(RowWrite[] writes, LogAgenda agenda, bool isVerified, ReadOnlyMemory<byte> encoded)
    {
        Writes = writes;
        Agenda = agenda;
        IsVerified = isVerified;
        Encoded = encoded;
    }

    public IReadOnlyList<RowWrite> Writes { get; }

    public LogAgenda Agenda { get; }

    /// <summary>Whether the members compare checksums of their rows as of this batch.</summary>
    public bool IsVerified { get; }

    /// <summary>The hash of the previous batch, and the authors up to this one.</summary>
    public LogHistory Origin { get; private init; }

    /// <summary>The form in which it is sent and stored.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    public bool IsLarge => Encoded.Length >= LargeBytes;

    public static LogBatch Of(RowWrite[] writes, LogAgenda agenda, bool isVerified = false, LogHistory origin = default)
    {
        var size = 80L + origin.MaxBytes;
        foreach (var write in writes) size += write.Bytes + 8;
        var fields = new FieldBuffer((int)size);
        fields.Count(origin.IsNone ? Format : FormatWithOrigin);
        if (!origin.IsNone) origin.Write(fields);
        agenda.Write(fields);
        fields.Flag(isVerified);
        RowWrite.WriteAll(fields, writes);
        return new LogBatch(writes, agenda, isVerified, fields.Written) { Origin = origin };
    }

    /// <summary>Returns null if the bytes are malformed. The batch shares their memory.</summary>
    public static LogBatch? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var format = reader.Count();
        reader.Require(format is Format or FormatWithOrigin);
        var origin = format == FormatWithOrigin ? LogHistory.Read(ref reader) : default;
        var agenda = LogAgenda.Read(ref reader);
        var isVerified = reader.Flag();
        var writes = RowWrite.ReadAll(ref reader);
        return reader.IsDone ? new LogBatch(writes, agenda, isVerified, bytes) { Origin = origin } : null;
    }

    /// <summary>Computes the running hash of the log up to this batch; 0 for a batch from before cluster version 5.</summary>
    public ulong Hash() => Origin.IsNone ? 0 : StableHash.Of(Encoded.Span);

    /// <summary>Whether it was made for the batches that a member has applied.</summary>
    public bool Follows(LogState state) => Origin.Hash == state.History.Hash;
}
