using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;

namespace KvStore.Core.Strong;

/// <summary>Lists a page of a strong bucket's keys in one partition. Its cost follows the size of the page.</summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="From">The scan position.</param>
/// <param name="Max">The number of keys. It is exceeded if more keys share one position.</param>
/// <param name="Only">The type to list; null for all.</param>
internal sealed record ListStrongKeys(BucketName Bucket, ScanPosition From, int Max, ObjectType? Only) : RowRequest
{
    /// <summary>The limits on what a page reads, whether or not it lists those keys. Writes wait meanwhile.</summary>
    private const int MaxRecords = 1024, MaxRecordBytes = 4 << 20;

    public override bool IsRead => true;

    public override bool Scans => true;

    /// <summary>The stamps of the reservations for which it is parked; null until then.</summary>
    private IReadOnlySet<ulong>? Awaited { get; init; }

    public static ListStrongKeys Read(ref FieldReader reader) => new(
        reader.Bucket(), new ScanPosition((ulong)reader.Count((long)ScanPosition.MaxValue)), (int)reader.Count(int.MaxValue),
        reader.Flag() ? (ObjectType)reader.Count((int)ObjectTypes.Last) : null);

    public static KeyPage ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var keys = ImmutableArray.CreateBuilder<Key>();
        while (reader.Flag()) keys.Add(reader.Key());
        return new KeyPage(keys.DrainToImmutable(), reader.Flag() ? new ScanPosition(reader.Number()) : null);
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        // A client may have seen another part of the transaction, and would miss the keys that it creates here.
        if (ReservationIndex.AwaitedByListing(batch, Bucket, Awaited) is { } awaited)
            return LogResult.Parked(this with { Awaited = awaited });
        batch.Flush();
        if (batch.Keys.In(Bucket) is not { } bucket) return LogResult.NotDone(CommandFailure.StaleRing);
        var reply = new FieldBuffer();
        var listed = 0;
        var records = 0;
        var bytes = 0L;
        ScanPosition? last = null, next = null;
        foreach (var row in batch.Rows.Scan(bucket.Rows.Records(From.First)))
        {
            var (token, name) = bucket.Rows.ReadOrdered(row.Key);
            var position = ScanPosition.Of(new Token(token));
            if ((listed >= Max || records >= MaxRecords || bytes >= MaxRecordBytes) && position > last)
            {
                next = position;
                break;
            }
            last = position;
            records++;
            bytes += row.Key.Length + row.Value.Length;
            if (StagingKeys.Contains(name.Span)) continue;
            var value = StrongRecord.Decode(row.Value).Value;
            if (!value.Exists || value.IsExpiredAt(batch.Time.ExpiryTime) || (Only ?? value.Type) != value.Type) continue;
            reply.Flag(true);
            reply.Bytes(name.Span);
            listed++;
        }
        reply.Flag(false);
        reply.Flag(next is not null);
        if (next is { } start) reply.Number(start.Value);
        batch.Charge(bytes);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Bucket(Bucket);
        fields.Number(From.Value);
        fields.Count(Max);
        fields.Flag(Only is not null);
        if (Only is { } type) fields.Count((int)type);
    }
}
