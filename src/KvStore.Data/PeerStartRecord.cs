using System.Buffers.Binary;

namespace KvStore.Data;

/// <summary>The last observed start of another node.</summary>
/// <param name="DataSet">The random id of its data set.</param>
/// <param name="Start">Its start number.</param>
/// <param name="Process">The random id that its process generated when it started.</param>
internal readonly record struct PeerStartRecord(ulong DataSet, uint Start, ulong Process)
{
    private const int Size = sizeof(uint) + 2 * sizeof(ulong);

    /// <summary>Encodes the start number, the process and the data set, all big-endian.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Start);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(uint)), Process);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(uint) + sizeof(ulong)), DataSet);
        return bytes;
    }

    /// <summary>Returns false if the bytes have the wrong length.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out PeerStartRecord record)
    {
        record = default;
        if (bytes.Length != Size)
            return false;
        record = new PeerStartRecord(
            BinaryPrimitives.ReadUInt64BigEndian(bytes[(sizeof(uint) + sizeof(ulong))..]),
            BinaryPrimitives.ReadUInt32BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(uint)..]));
        return true;
    }
}
