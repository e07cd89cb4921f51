using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// One partition's part of a transaction that is not yet finished. No other request reads or writes its keys. Immutable.
/// </summary>
/// <param name="Transaction">The transaction's id.</param>
/// <param name="Bucket">The bucket of the keys.</param>
/// <param name="BucketEpoch">The bucket's creation epoch. Emptying the bucket voids the reservation.</param>
/// <param name="Decider">A key in the partition that decides whether the transaction commits.</param>
/// <param name="Keys">The reserved keys. The part is routed by the first.</param>
/// <param name="Commands">The encoded commands, which run if the transaction commits.</param>
internal sealed record Reservation(
    RequestId Transaction, BucketName Bucket, RingEpoch BucketEpoch, Key Decider, ImmutableArray<Key> Keys,
    ReadOnlyMemory<byte> Commands)
{
    private const byte Format = 1;

    /// <summary>The time with which the commands run, in milliseconds since 1970 (UTC).</summary>
    public long Time { get; init; }

    /// <summary>The keys that the commands changed when they were evaluated. They are repaired with the record.</summary>
    public IReadOnlyList<Key> ChangedKeys { get; init; } = [];

    /// <summary>Whether it belongs to the deciding part, whose commands run with the decision and not when it ends.</summary>
    public bool IsDeciding => Keys[0] == Decider;

    public IEnumerable<BucketKey> BucketKeys => Keys.Select(key => new BucketKey(Bucket, key));

    public bool IsValidIn(BucketDefinition? bucket) => bucket?.Name == Bucket && bucket.CreatedAt == BucketEpoch;

    /// <summary>Returns the value of a record that holds these reservations. It normally holds at most one.</summary>
    public static KeyContent ContentOf(IReadOnlyCollection<Reservation> reservations)
    {
        var fields = new FieldBuffer();
        foreach (var reservation in reservations) reservation.Write(fields);
        return new KeyContent(Exists: reservations.Count > 0, fields.Written, ExpiresAt: 0);
    }

    /// <summary>
    /// Returns the reservations in a record. It has siblings if a leader has reused it without seeing an earlier reservation,
    /// whose outcome was unknown or which was made beyond a network partition.
    /// </summary>
    public static List<Reservation> In(SiblingSet? state) =>
        [.. (state?.Siblings.ToArray() ?? []).SelectMany(sibling => Decode(sibling.Value))
            .DistinctBy(found => found.Transaction)];

    public static List<Reservation> In(in KeyContent record, BucketDefinition bucket) =>
        (record.Stored is { } state ? In(state) : Decode(record.Bytes)).FindAll(found => found.IsValidIn(bucket));

    /// <summary>Stops at damaged bytes.</summary>
    internal static List<Reservation> Decode(ReadOnlyMemory<byte> bytes)
    {
        var found = new List<Reservation>();
        for (var fields = new FieldReader(bytes); !fields.IsDone && fields.Number() == Format;)
        {
            var (transaction, bucket, epoch) = (new RequestId(fields.Number(), fields.Number()), fields.Bucket(), fields.Epoch());
            var (time, decider, keys, changed) = (fields.Time(), fields.Key(), fields.Keys(), fields.Keys());
            var commands = fields.Bytes();
            if (!fields.Require(keys.Length > 0)) break;
            found.Add(new Reservation(transaction, bucket, epoch, decider, [.. keys], commands)
            {
                Time = time,
                ChangedKeys = changed,
            });
        }

        return found;
    }

    private void Write(FieldBuffer fields)
    {
        fields.Number(Format);
        fields.Number(Transaction.Session);
        fields.Number(Transaction.Sequence);
        fields.Bucket(Bucket);
        fields.Epoch(BucketEpoch);
        fields.Count(Time);
        fields.Bytes(Decider.Span);
        fields.Keys(Keys);
        fields.Keys(ChangedKeys);
        fields.Bytes(Commands.Span);
    }
}
