using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>One partition's part of a sloppy commit that has not ended. Immutable.</summary>
/// <param name="Transaction">The transaction's id.</param>
/// <param name="Bucket">The bucket of the keys.</param>
/// <param name="Time">The time with which the commands run, in milliseconds since 1970 (UTC).</param>
/// <param name="Decider">A key in the partition that has the decision.</param>
/// <param name="Keys">The reserved keys; at least one.</param>
/// <param name="Commands">The encoded commands, which run if the transaction has committed.</param>
internal sealed record SloppyReservation(
    RequestId Transaction, BucketDefinition Bucket, long Time, Key Decider, IReadOnlyList<Key> Keys,
    ReadOnlyMemory<byte> Commands)
{
    private const byte Format = 1;

    /// <summary>Whether it belongs to the deciding part, whose commands have run together with the decision.</summary>
    public bool IsDeciding => Keys[0] == Decider;

    /// <summary>Returns the reservations in a record, except those of buckets that were dropped or emptied since.</summary>
    public static IEnumerable<SloppyReservation> In(SiblingSet record, Ring ring) =>
        record.Siblings.ToArray().SelectMany(sibling => Decode(sibling.Value, ring)).DistinctBy(found => found.Transaction);

    private static List<SloppyReservation> Decode(ReadOnlyMemory<byte> bytes, Ring ring)
    {
        var found = new List<SloppyReservation>();
        var fields = new FieldReader(bytes);
        while (!fields.IsDone && fields.Number() == Format)
        {
            var transaction = new RequestId(fields.Number(), fields.Number());
            var bucketName = fields.Bucket();
            var bucketEpoch = fields.Epoch();
            var time = fields.Time();
            var decider = fields.Key();
            var keys = fields.Keys();
            _ = fields.Keys(); // those that the trial run has changed
            var commands = fields.Bytes();
            if (!fields.Require(keys.Length > 0)) break;
            if (ring.Buckets.Find(bucketName) is { } bucket && bucket.CreatedAt == bucketEpoch)
                found.Add(new SloppyReservation(transaction, bucket, time, decider, keys, commands));
        }
        return found;
    }
}
