using System.Numerics;
using KvStore.Core.Identity;

namespace KvStore.Core.Health;

/// <summary>The copies of one node that are not intact. A set has one bit for each partition. The default reports none.</summary>
/// <param name="Keys">The partitions whose keys in quorum buckets are incomplete or damaged.</param>
/// <param name="Logs">The partitions whose log is incomplete or damaged, or does not vote.</param>
/// <param name="Faults">The reasons.</param>
internal readonly record struct CopyReport(BigInteger Keys, BigInteger Logs, CopyFaults Faults)
{
    public static BigInteger SetOf(IEnumerable<PartitionId> partitions) =>
        partitions.Aggregate(BigInteger.Zero, (set, partition) => set | (BigInteger.One << partition.Value));

    public static bool Has(BigInteger set, PartitionId partition) => !(set >> partition.Value).IsEven;
}

/// <summary>The values are part of the wire format.</summary>
[Flags]
internal enum CopyFaults
{
    None = 0,
    Incomplete = 1,
    Damaged = 2,

    /// <summary>No other node has a copy of the damaged data.</summary>
    Unrepairable = 4,
    Abstaining = 8,
    Diverged = 16,
    DiskFull = 32,

    /// <summary>The node keeps a checkpoint of writes that a majority has overruled.</summary>
    Forked = 64,
}
