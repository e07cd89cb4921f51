using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;

namespace KvStore.Core.Strong;

/// <summary>
/// A prepared part of a transaction in a strong bucket. All those of a partition share one row, so that finding them needs no
/// scan. docs/internals/transactions.md#strong-buckets has the grammar. Immutable.
/// </summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Round">The round of the step that has prepared it.</param>
/// <param name="Stamp">Its name in the transaction's decision.</param>
/// <param name="Key">The key by which its steps are routed.</param>
/// <param name="BucketEpoch">The bucket's creation epoch. Emptying the bucket voids the reservation.</param>
/// <param name="KeyHashes">The hashes of the reserved keys. A collision only makes a request wait.</param>
/// <param name="HasResult">Whether it changes a key, and so has a <see cref="ResultRow"/>.</param>
internal sealed record StrongReservation(
    TransactionName Transaction, int Round, ulong Stamp, BucketKey Key, RingEpoch BucketEpoch, ulong[] KeyHashes, bool HasResult)
{
    public static readonly byte[] IndexRow = [0x00, 0x10];

    public byte[] ResultRow =>
        [0x00, 0x11, .. RowKeys.BigEndian(Transaction.Id.Session), .. RowKeys.BigEndian(Transaction.Id.Sequence)];

    /// <summary>Its approximate size in the index.</summary>
    public int Bytes => 64 + Key.Key.Length + (10 * KeyHashes.Length);

    public static ulong HashOf(Key key) => StableHash.Of(key.Span);

    /// <summary>Returns the reservations of a partition, including void ones.</summary>
    /// <exception cref="RowsUnavailableException">The row is unreadable or malformed.</exception>
    public static List<StrongReservation> In(IRowReader rows)
    {
        var all = new List<StrongReservation>();
        if (!rows.TryGet(IndexRow, out var bytes)) return all;
        var fields = new FieldReader(bytes);
        while (fields.IsValid && !fields.IsDone)
        {
            var name = TransactionName.Read(ref fields);
            var round = (int)fields.Count(int.MaxValue);
            var stamp = fields.Number();
            var key = new BucketKey(fields.Bucket(), fields.Key());
            var epoch = fields.Epoch();
            var hashes = new ulong[fields.Items()];
            for (var i = 0; i < hashes.Length; i++) hashes[i] = fields.Number();
            all.Add(new StrongReservation(name, round, stamp, key, epoch, hashes, fields.Flag()));
        }
        return fields.IsDone ? all : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    public bool IsValidIn(Ring ring) => ring.Buckets.Find(Key.Bucket)?.CreatedAt == BucketEpoch;

    /// <summary>Returns the changes that a commit applies. Only a rewind can have lost them.</summary>
    /// <exception cref="RowsUnavailableException">The row is unreadable or malformed.</exception>
    public List<ReservedValue> ResultIn(IRowReader rows)
    {
        var values = new List<ReservedValue>();
        if (!HasResult || !rows.TryGet(ResultRow, out var bytes)) return values;
        var fields = new FieldReader(bytes);
        while (fields.IsValid && !fields.IsDone) values.Add(ReservedValue.Read(ref fields));
        return fields.IsDone ? values : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    public void Write(FieldBuffer fields)
    {
        Transaction.Write(fields);
        fields.Count(Round);
        fields.Number(Stamp);
        fields.Bucket(Key.Bucket);
        fields.Bytes(Key.Key.Span);
        fields.Epoch(BucketEpoch);
        fields.Count(KeyHashes.Length);
        foreach (var hash in KeyHashes) fields.Number(hash);
        fields.Flag(HasResult);
    }

    public override string ToString() => $"{Transaction.Id} round {Round} stamp {Stamp}: {KeyHashes.Length} keys from {Key}";
}
