using System.Numerics;

namespace KvStore.Backups.Continuous;

/// <summary>A set of partition numbers, with one bit for each. Immutable.</summary>
internal readonly record struct PartitionSet(BigInteger Bits)
{
    public static PartitionSet Of(IEnumerable<int> partitions) =>
        partitions.Aggregate(default(PartitionSet), (set, partition) => set.With(partition, isMember: true));

    public static PartitionSet FromBytes(byte[] bytes) => new(new BigInteger(bytes, isUnsigned: true));

    public byte[] ToBytes() => Bits.ToByteArray(isUnsigned: true);

    public bool Contains(int partition) => !(Bits >> partition).IsEven;

    public PartitionSet With(int partition, bool isMember) =>
        Contains(partition) == isMember ? this : new(Bits ^ (BigInteger.One << partition));

    public IEnumerable<int> Members()
    {
        var bytes = ToBytes();
        return Enumerable.Range(0, 8 * bytes.Length).Where(bit => (bytes[bit / 8] & (1 << (bit % 8))) != 0);
    }
}
