using System.Buffers;
using Akka.Actor;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Changes;

/// <summary>Reads a page of a change list. The reply is <see cref="ChangeListProtocol.ChangesListed"/>.</summary>
/// <param name="replyTo">The node that serves the reader.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="after">The reader's cursor, which is below <paramref name="through"/>.</param>
/// <param name="through">The last record that the page may have.</param>
/// <param name="end">The last visible record.</param>
internal sealed class ReadListJob(
    IActorRef replyTo, BucketName bucket, RecordNumber after, RecordNumber through, RecordNumber end) : DiskJob(replyTo, default)
{
    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            return (new ChangeListProtocol.ChangesListed(Read(store)), 0);
        }
        catch (StorageException)
        {
            // The damage may stay for long, and the other nodes have listed the same writes.
            return (new ChangeListProtocol.ChangesListed(ListPage.AtEnd(end, hasGap: true)), 0);
        }
    }

    private ListPage Read(LsmStore store)
    {
        var entries = new ArrayBufferWriter<byte>();
        var last = after;
        var hasGap = false;
        var bytes = 0L;
        var records = ChangeRecord.From(store, bucket, ChangeRecord.KeyAfter(bucket, after), fillsCache: true);
        foreach (var record in records.TakeWhile(record => record.Number <= through))
        {
            hasGap |= record.IsGap || record.Previous > last;
            entries.Write(record.Entries.Span);
            last = record.Number;
            bytes += record.Entries.Length + 1;
            if (last == through || bytes >= ListPage.UsualBytes)
                return new ListPage(entries.WrittenMemory, last, hasGap, IsAtEnd: last == end);
        }
        return new ListPage(entries.WrittenMemory, through, HasGap: true, IsAtEnd: through == end);
    }
}
