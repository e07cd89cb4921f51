using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Comparing;

/// <summary>A key with its digests in Redis and in the cluster.</summary>
internal readonly record struct DigestPair(SourceKey Key, KeyDigest Source, KeyDigest Stored)
{
    public bool IsEqual => Source == Stored;
}

/// <summary>The digests of one side's keys. Most are kept in temporary files. One thread may add to it.</summary>
internal sealed class DigestList : IDisposable
{
    private const int RunBytes = 32 << 20;

    private readonly RecordSorter _records = new(RunBytes);

    public long Count { get; private set; }

    /// <summary>Returns each key of either list once.</summary>
    public static IEnumerable<DigestPair> Pair(DigestList source, DigestList stored)
    {
        using var left = source.Distinct().GetEnumerator();
        using var right = stored.Distinct().GetEnumerator();
        var hasLeft = left.MoveNext();
        var hasRight = right.MoveNext();
        while (hasLeft || hasRight)
        {
            var order = !hasRight ? -1 : !hasLeft ? 1 : left.Current.CompareTo(right.Current);
            yield return new DigestPair(
                KeyOf(order <= 0 ? left.Current : right.Current),
                order <= 0 ? DigestOf(left.Current) : default,
                order >= 0 ? DigestOf(right.Current) : default);
            if (order <= 0) hasLeft = left.MoveNext();
            if (order >= 0) hasRight = right.MoveNext();
        }
    }

    public void Add(SourceKey key, KeyDigest digest)
    {
        if (!digest.Exists) return;
        Span<byte> name = stackalloc byte[sizeof(int) + key.Name.Length];
        BinaryPrimitives.WriteInt32BigEndian(name, key.Database);
        key.Name.Span.CopyTo(name[sizeof(int)..]);
        _records.Add(name, MemoryMarshal.AsBytes([digest]));
        Count++;
    }

    public void Dispose() => _records.Dispose();

    private static SourceKey KeyOf(SortRecord record) =>
        new(BinaryPrimitives.ReadInt32BigEndian(record.Key.Span), record.Key[sizeof(int)..]);

    private static KeyDigest DigestOf(SortRecord record) => MemoryMarshal.Read<KeyDigest>(record.Value.Span);

    /// <summary>SCAN may return a key twice.</summary>
    private IEnumerable<SortRecord> Distinct()
    {
        SortRecord previous = default;
        foreach (var record in _records.Records())
        {
            if (record.CompareTo(previous) != 0) yield return record;
            previous = record;
        }
    }
}
