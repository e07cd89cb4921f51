using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Bulk;

/// <summary>What the file has for a key, and the form of <see cref="CollectedKey.Content"/>.</summary>
internal enum CollectedKind : byte
{
    /// <summary>Nothing is stored for the key, and no earlier occurrence either.</summary>
    Refused,

    /// <summary>Likewise.</summary>
    Expired,

    /// <summary>The bytes of a single string without an expiry.</summary>
    Value,

    /// <summary>An entry, as <see cref="ImportEntryCodec"/> writes it.</summary>
    Entry,

    /// <summary>The offset of an object's entries in the file of parts.</summary>
    Parts,
}

/// <summary>
/// One occurrence of a key in the file, as a record of <see cref="CollectedKeys"/>. Its key has the partition, the bucket, a zero
/// and the key, so it sorts as states do. Its value has the kind and the content.
/// </summary>
internal readonly record struct CollectedKey(SortRecord Record)
{
    public const int MaxKeyBytes = sizeof(ushort) + BucketName.MaxLength + 1 + Key.MaxLength;

    public PartitionId Partition => new(BinaryPrimitives.ReadUInt16BigEndian(Record.Key.Span));

    public CollectedKind Kind => (CollectedKind)Record.Value.Span[0];

    public ReadOnlyMemory<byte> Content => Record.Value[1..];

    public bool IsStored => Kind is not (CollectedKind.Refused or CollectedKind.Expired);

    /// <summary>Returns the length.</summary>
    public static int WriteKey(Span<byte> target, PartitionId partition, BucketKey name)
    {
        BinaryPrimitives.WriteUInt16BigEndian(target, (ushort)partition.Value);
        Ascii.FromUtf16(name.Bucket.Value, target[sizeof(ushort)..], out var bucketLength);
        var end = sizeof(ushort) + bucketLength;
        target[end] = 0;
        name.Key.Span.CopyTo(target[(end + 1)..]);
        return end + 1 + name.Key.Length;
    }

    public bool HasNameOf(CollectedKey other) => Record.Key.Span.SequenceEqual(other.Record.Key.Span);

    /// <param name="likely">A bucket whose name need not be allocated again.</param>
    public BucketKey ReadName(BucketName likely)
    {
        var name = Record.Key[sizeof(ushort)..];
        var bucket = name.Span[..name.Span.IndexOf((byte)0)];
        return new BucketKey(
            Ascii.Equals(bucket, likely.Value) ? likely : BucketName.Create(Encoding.ASCII.GetString(bucket)),
            Key.Create(name[(bucket.Length + 1)..]));
    }
}
