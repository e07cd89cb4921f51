using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;
using ZstdSharp;

namespace KvStore.Backups.Continuous;

/// <summary>Refers to an object that holds consecutive entries of a node's log.</summary>
internal sealed record LogChunk(string Name, long Bytes, string Sha256)
{
    /// <summary>The id of its <see cref="LogRun"/>.</summary>
    public long Run { get; init; }

    /// <summary>Its last sequence number. If it ends within an image, the first number of that image's record.</summary>
    public ulong Through { get; init; }

    /// <summary>The share of its size that images take.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ImageBytes { get; init; }

    /// <summary>The cut that this chunk completes, if any.</summary>
    public Moment? Sealed { get; init; }
}

/// <summary>The first line of a chunk. The entries follow it as one Zstandard frame.</summary>
/// <param name="Node">The node.</param>
/// <param name="DataSet">The node's data set.</param>
/// <param name="After">The sequence number before the first entry.</param>
/// <param name="Through">The last sequence number.</param>
/// <param name="Previous">The checksum of the preceding chunk; empty for the first.</param>
internal sealed record ChunkHeader(NodeId Node, ulong DataSet, ulong After, ulong Through, string Previous)
{
    public byte[] Pack(ReadOnlySpan<byte> entries)
    {
        using var compressor = new Compressor(level: 1);
        return [.. JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Options), (byte)'\n', .. compressor.Wrap(entries)];
    }

    /// <summary>Returns null if the bytes are not a chunk.</summary>
    public static (ChunkHeader Header, byte[] Entries)? Unpack(ReadOnlySpan<byte> chunk)
    {
        var end = chunk.IndexOf((byte)'\n');
        try
        {
            if (end < 0 || JsonSerializer.Deserialize<ChunkHeader>(chunk[..end], BackupJson.Options) is not { } header)
                return null;
            using var decompressor = new Decompressor();
            return (header, decompressor.Unwrap(chunk[(end + 1)..], BackupFolder.MaxObjectBytes).ToArray());
        }
        catch (Exception problem) when (problem is JsonException or ZstdException)
        {
            return null;
        }
    }
}
