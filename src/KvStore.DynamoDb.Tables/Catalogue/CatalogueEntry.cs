using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.DynamoDb.Tables.Catalogue;

/// <summary>A table in the catalogue. Immutable.</summary>
/// <param name="Table">The definition.</param>
/// <param name="Enrolled">The partitions that have been sent its schema. No other partition accepts its items.</param>
/// <param name="Pending">The partitions that have not confirmed the last change of the schema.</param>
internal sealed record CatalogueEntry(TableDefinition Table, PartitionBitmap Enrolled, PartitionBitmap Pending)
{
    public static CatalogueEntry Read(ref FieldReader reader) =>
        new(DefinitionCodec.Read(ref reader), PartitionBitmap.Read(ref reader), PartitionBitmap.Read(ref reader));

    public void Write(FieldBuffer fields)
    {
        DefinitionCodec.Write(fields, Table);
        Enrolled.Write(fields);
        Pending.Write(fields);
    }
}

/// <summary>A set of partitions, as a bitmap without trailing zero bytes. Immutable.</summary>
internal sealed class PartitionBitmap(ImmutableArray<byte> bits)
{
    public static readonly PartitionBitmap Empty = new([]);

    public bool IsEmpty => bits.IsEmpty;

    /// <summary>The partitions, in order.</summary>
    public IEnumerable<PartitionId> All =>
        Enumerable.Range(0, 8 * bits.Length).Select(number => new PartitionId(number)).Where(Contains);

    public static PartitionBitmap Read(ref FieldReader reader) =>
        reader.Bytes() is var bytes && reader.Require(bytes.Length <= PartitionId.MaxCount / 8) ? new([.. bytes.Span]) : Empty;

    public bool Contains(PartitionId partition) =>
        partition.Value / 8 < bits.Length && (bits[partition.Value / 8] & BitOf(partition)) != 0;

    public PartitionBitmap With(PartitionId partition) => Contains(partition) ? this : Toggle(partition);

    public PartitionBitmap Without(PartitionId partition) => Contains(partition) ? Toggle(partition) : this;

    public void Write(FieldBuffer fields) => fields.Bytes(bits.AsSpan());

    private static byte BitOf(PartitionId partition) => (byte)(1 << (partition.Value % 8));

    private PartitionBitmap Toggle(PartitionId partition)
    {
        var changed = new byte[Math.Max(bits.Length, (partition.Value / 8) + 1)];
        bits.CopyTo(changed);
        changed[partition.Value / 8] ^= BitOf(partition);
        return new PartitionBitmap([.. changed.AsSpan().TrimEnd((byte)0)]);
    }
}
