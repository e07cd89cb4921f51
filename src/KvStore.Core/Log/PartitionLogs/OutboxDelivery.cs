using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The oldest entries of one partition's outbox for another. The destination stores, with their changes, how far it has come for
/// each source, and ignores older entries. So each entry is applied once and in order, even if a former leader sends it late. A
/// small entry can cause a large change, so the destination may apply only the first ones. The reply is the number that it left.
/// </summary>
/// <param name="Since">The <see cref="Placement.Ring.LogsSince"/> of the source's log.</param>
/// <param name="Source">The partition that sends them.</param>
/// <param name="Destination">The partition that applies them.</param>
/// <param name="Entries">The entries, in order.</param>
internal sealed record OutboxDelivery(
    RingEpoch Since, PartitionId Source, PartitionId Destination, IReadOnlyList<OutboxEntry> Entries) : RowRequest
{
    public override bool IsRead => false;

    public override bool MayStoreValue => !StoresNoValue;

    public override bool Scans => HasScan;

    private bool StoresNoValue { get; init; }

    private bool HasScan { get; init; }

    public static OutboxDelivery Read(ref FieldReader reader, ILogExtension? extension)
    {
        var since = reader.Epoch();
        var source = reader.Partition();
        var destination = reader.Partition();
        var entries = new OutboxEntry[reader.Items()];
        var stores = false;
        var scans = false;
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new OutboxEntry(reader.Number(), reader.Bytes());
            var change = DeferredChange.Decode(entries[i].Change, extension);
            if (reader.Require(change is not null))
            {
                stores = stores || change!.MayStoreValue;
                scans = scans || change!.Scans;
            }
        }
        return new OutboxDelivery(since, source, destination, entries) { StoresNoValue = !stores, HasScan = scans };
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Ring.LogsSince != Since || batch.Partition != Destination) return LogResult.NotDone(CommandFailure.StaleRing);
        var rewinds = batch.Ring.Rewinds.Count;
        if (Entries is [.., var last] && Outbox.RewindsBefore(last.Sequence) > rewinds)
            return LogResult.NotDone(CommandFailure.StaleRing);
        var markKey = RowKeys.DeliveryMark(Source);
        var mark = batch.Rows.TryGet(markKey, out var stored) ? RowKeys.ReadNumber(stored.ToArray(), 0) : 0;
        var changes = Entries.Where(entry => entry.Sequence > mark)
            .Select(entry => DeferredChange.Decode(entry.Change, batch.Options.Extension)!).ToList();
        if (!changes.TrueForAll(change => change.IsKnownTo(batch.Ring))) return LogResult.NotDone(CommandFailure.StaleRing);
        var left = changes.Count;
        foreach (var change in changes)
        {
            if (!change.IsSentAgainAfterRewind || Outbox.RewindsBefore(Entries[^left].Sequence) == rewinds) change.Apply(batch);
            if (--left > 0 && (batch.Bytes >= batch.Options.BatchBytes || batch.HasReadEnough)) break;
        }
        if (changes.Count > 0) batch.Rows.Put(markKey, RowKeys.BigEndian(Entries[^(left + 1)].Sequence));
        var reply = new FieldBuffer();
        reply.Count(left);
        return Reply(reply.Written);
    }

    /// <summary>Returns the part of the delivery that its destination has applied.</summary>
    public OutboxDelivery AppliedBy(ReadOnlyMemory<byte> reply)
    {
        var left = new FieldReader(reply).Count(Entries.Count - 1);
        return left > 0 ? this with { Entries = [.. Entries.SkipLast((int)left)] } : this;
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Epoch(Since);
        fields.Count(Source.Value);
        fields.Count(Destination.Value);
        fields.Count(Entries.Count);
        foreach (var entry in Entries)
        {
            fields.Number(entry.Sequence);
            fields.Bytes(entry.Change.Span);
        }
    }
}

/// <param name="Sequence">Increases with each entry of the source for this destination.</param>
/// <param name="Change">The encoded <see cref="DeferredChange"/>.</param>
internal readonly record struct OutboxEntry(ulong Sequence, ReadOnlyMemory<byte> Change);
