using System.Buffers;

namespace KvStore.Transfer.Formats;

/// <summary>Serializes the rows of an export in one format.</summary>
internal interface IRowWriter
{
    /// <summary>The state that a resumed export needs in order to continue the file.</summary>
    ulong Checksum { get; set; }

    void WriteHeader(IBufferWriter<byte> output);

    void Write(IBufferWriter<byte> output, FileRow row);

    /// <summary>Writes any rows that were held back. No further rows of their key may follow.</summary>
    void EndKey(IBufferWriter<byte> output);

    void WriteEnd(IBufferWriter<byte> output, bool hasRows);
}
