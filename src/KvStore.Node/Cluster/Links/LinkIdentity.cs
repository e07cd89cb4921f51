using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Data;
using KvStore.Node.Disk;

namespace KvStore.Node.Links;

/// <summary>Builds the identity that this process presents to its peers.</summary>
internal static class LinkIdentity
{
    /// <summary>No feature flags are defined; features depend on the cluster version.</summary>
    private const ulong Features = 0;

    /// <param name="cluster">The ring's cluster id.</param>
    /// <param name="data">The identity of the data set.</param>
    /// <param name="start">The data set's start number.</param>
    /// <param name="now">The start time, constant for the life of the process.</param>
    /// <param name="clusterVersion">The highest cluster version that the process supports.</param>
    public static PeerIdentity Of(
        ClusterId cluster, IdentityRecord data, NodeStart start, DateTimeOffset now, int clusterVersion) =>
        new(cluster, data.Node, data.DataSet, start.Number, ProcessOf(data.Node, start, now), clusterVersion, Features);

    /// <summary>
    /// Identifies the process by node, start number and start time. A running copy of the data directory has the same number but
    /// another time.
    /// </summary>
    public static ulong ProcessOf(NodeId node, NodeStart start, DateTimeOffset now)
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(uint) + sizeof(long)];
        node.Write(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[NodeId.Size..], start.Number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(NodeId.Size + sizeof(uint))..], now.UtcTicks);
        return StableHash.Of(bytes);
    }
}
