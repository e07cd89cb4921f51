using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>
/// Counts the changes of a fragment's items, and keeps short hashes of the last ones. It tells a transactional read whether an
/// item has changed between two visits, which its value cannot: it may have changed back. Owned by the fragment's state.
/// </summary>
internal sealed class RecentChanges
{
    private const int Kept = 32;
    private const int HashBytes = 2;

    private readonly byte[] _hashes = new byte[Kept * HashBytes];

    public long Count { get; private set; }

    public static RecentChanges Read(ref FieldReader reader)
    {
        var changes = new RecentChanges { Count = reader.Count(long.MaxValue) };
        reader.Require(reader.Bytes().TryCopyTo(changes._hashes));
        return changes;
    }

    public void Add(byte[] position) => HashOf(position).CopyTo(Slot(Count++));

    /// <summary>False is certain; true is not.</summary>
    public bool MayHaveChanged(byte[] position, long sinceCount)
    {
        if (Count - sinceCount > Kept) return true;
        var hash = HashOf(position);
        for (var change = sinceCount; change < Count; change++)
        {
            if (Slot(change).SequenceEqual(hash)) return true;
        }
        return false;
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(Count);
        fields.Bytes(_hashes.AsSpan(0, HashBytes * (int)Math.Min(Count, Kept)));
    }

    private static ReadOnlySpan<byte> HashOf(byte[] position) => RowKeys.BigEndian(StableHash.Of(position)).AsSpan(0, HashBytes);

    private Span<byte> Slot(long change) => _hashes.AsSpan(HashBytes * (int)(change % Kept), HashBytes);
}
