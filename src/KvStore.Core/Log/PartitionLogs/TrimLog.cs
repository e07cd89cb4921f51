using KvStore.Core.Binary;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Causes an empty batch if the leader still stores the batch of a slot. An idle log keeps its last batch, and with it the
/// keys of deleted rows.
/// </summary>
/// <param name="Through">The slot; 0 only to ask.</param>
internal sealed record TrimLog(ulong Through) : RowRequest
{
    public override bool IsRead => Through == 0;

    public override bool MayStoreValue => false;

    /// <summary>Returns <see cref="BatchContext.Slots"/>.</summary>
    public static (ulong Trimmed, ulong Applied) ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        return (reader.Number(), reader.Number());
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        batch.ClosesSlot |= batch.Slots.Trimmed < Through;
        var reply = new FieldBuffer();
        reply.Number(batch.Slots.Trimmed);
        reply.Number(batch.Slots.Applied);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields) => fields.Number(Through);
}
