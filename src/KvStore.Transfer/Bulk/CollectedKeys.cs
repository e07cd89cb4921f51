using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Keeps every occurrence of a key in temporary files, while the file is checked. One thread adds all entries. After that, each
/// <em>slice</em>, which is a group of partitions, may be taken on a thread of its own.
/// </summary>
/// <param name="ring">Places the keys.</param>
/// <param name="now">The time at which keys count as expired, in Unix milliseconds.</param>
internal sealed class CollectedKeys(Ring ring, long now) : IDisposable
{
    /// <summary>Each slice has an open file.</summary>
    private const int MaxSlices = 256;

    private readonly RecordFile?[] _slices = new RecordFile?[Math.Min(ring.PartitionCount, MaxSlices)];
    private readonly ObjectParts _parts = new();
    private readonly byte[] _key = new byte[CollectedKey.MaxKeyBytes];
    private byte[] _value = [];

    public int Slices => _slices.Length;

    /// <param name="entry">The next entry of the file. Its bucket exists.</param>
    /// <param name="isRefused">Whether this or an earlier entry of its key is refused.</param>
    public void Add(ImportEntry entry, bool isRefused)
    {
        if (isRefused)
        {
            if (entry.IsLast) Add(entry, CollectedKind.Refused, []);
            return;
        }
        if (entry.Rows is [{ Type: ObjectType.Bytes, ExpiresAt: 0, IsPermanent: false } only])
        {
            Add(entry, CollectedKind.Value, only.Value.Span);
            return;
        }

        // All parts of an object have the same expiry.
        var living = entry with { Rows = entry.RowsToWrite(now) };
        if (living.Rows.Count == 0)
        {
            if (entry.IsLast) Add(entry, CollectedKind.Expired, []);
            return;
        }
        if (entry.IsFirst && entry.IsLast)
        {
            Add(entry, CollectedKind.Entry, ImportEntryCodec.Encode(living).Span);
            return;
        }
        _parts.Add(living);
        if (entry.IsLast) Add(entry, CollectedKind.Parts, BitConverter.GetBytes(_parts.LastObject));
    }

    /// <summary>For each partition of a slice, fills the sorter with its records and calls a function. Frees the slice.</summary>
    public void TakeSlice(int number, RecordSorter sorter, Action<PartitionId> take)
    {
        using var slice = _slices[number];
        if (slice is null) return;
        foreach (var partition in ring.Partitions.Where(one => one.Value % Slices == number))
        {
            sorter.Clear();
            foreach (var record in slice.Read())
            {
                if (new CollectedKey(record).Partition == partition) sorter.Add(record.Key.Span, record.Value.Span);
            }
            take(partition);
        }
    }

    /// <summary>Returns the entries of a key that has the kind <c>Entry</c> or <c>Parts</c>.</summary>
    public IEnumerable<ImportEntry> EntriesOf(BucketName bucket, CollectedKey key) => key.Kind == CollectedKind.Entry
        ? [ImportEntryCodec.Decode(bucket, key.Content)]
        : _parts.Read(bucket, BitConverter.ToInt64(key.Content.Span));

    public void Dispose()
    {
        foreach (var slice in _slices) slice?.Dispose();
        _parts.Dispose();
    }

    private void Add(ImportEntry entry, CollectedKind kind, ReadOnlySpan<byte> content)
    {
        var name = new BucketKey(entry.Bucket, entry.Rows[0].Key);
        var partition = ring.PartitionOf(ring.Buckets.Find(name.Bucket)!.TokenOf(name.Key));
        if (_value.Length <= content.Length) _value = new byte[2 * content.Length + 1];
        _value[0] = (byte)kind;
        content.CopyTo(_value.AsSpan(1));
        var slice = _slices[partition.Value % Slices] ??= new RecordFile();
        slice.Add(_key.AsSpan(0, CollectedKey.WriteKey(_key, partition, name)), _value.AsSpan(0, 1 + content.Length));
    }
}
