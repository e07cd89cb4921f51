using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Identity;

namespace KvStore.Data;

/// <summary>Identifies a data set, its node and its cluster.</summary>
/// <param name="Node">The node's id. It is fixed when the data set is created.</param>
/// <param name="Cluster">Its cluster; <see cref="ClusterId.None"/> until the node joins one.</param>
/// <param name="DataSet">A random id that is fixed when the data set is created. A node that lost its data keeps its node id, but
/// gets a new one of these.</param>
internal sealed record IdentityRecord(NodeId Node, ClusterId Cluster, ulong DataSet)
{
    /// <summary>
    /// The format of the whole data set. Incremented when a reader of the previous format would misread the data.
    /// </summary>
    public const byte Format = 1;

    /// <summary>Replaces <see cref="Format"/> while the data is being converted, so that no release opens it.</summary>
    internal const byte ConvertingFormat = 0x81;

    private const int Size = 1 + 2 * NodeId.Size + sizeof(ulong);

    /// <summary>Encodes the format, the node, the cluster and the data set, all big-endian.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        bytes[0] = Format;
        Node.Write(bytes.AsSpan(1));
        new NodeId(Cluster.High, Cluster.Low).Write(bytes.AsSpan(1 + NodeId.Size));
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(1 + 2 * NodeId.Size), DataSet);
        return bytes;
    }

    /// <summary>Returns false if the bytes have another format or length.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out IdentityRecord? identity)
    {
        identity = null;
        if (bytes.Length != Size || bytes[0] != Format)
            return false;
        var cluster = bytes[(1 + NodeId.Size)..];
        identity = new IdentityRecord(
            NodeId.Read(bytes[1..]),
            new ClusterId(BinaryPrimitives.ReadUInt64BigEndian(cluster), BinaryPrimitives.ReadUInt64BigEndian(cluster[8..])),
            BinaryPrimitives.ReadUInt64BigEndian(cluster[NodeId.Size..]));
        return true;
    }
}
