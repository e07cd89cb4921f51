using System.Buffers.Binary;
using KvStore.Core.Identity;

namespace KvStore.Data;

/// <summary>The engine keys of a partition's replicated log, as specified in docs/internals/formats/partition-log.md.</summary>
internal sealed class LogKeys(PartitionId partition)
{
    private readonly byte[] _batches = DataKeys.InPartition(partition, DataKeys.LogBatchArea);
    private readonly byte[] _rows = DataKeys.InPartition(partition, DataKeys.RowArea);

    /// <summary>The member's <see cref="Core.PartitionLogs.LogState"/>.</summary>
    public byte[] State { get; } = DataKeys.InPartition(partition, DataKeys.LogStateArea);

    public byte[] Batch(ulong slot)
    {
        var key = new byte[_batches.Length + sizeof(ulong)];
        _batches.CopyTo(key, 0);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(_batches.Length), slot);
        return key;
    }

    public byte[] Row(ReadOnlySpan<byte> key) => [.. _rows, .. key];

    /// <summary>Like <see cref="Row(ReadOnlySpan{byte})"/>, but uses the buffer if the key fits.</summary>
    public ReadOnlySpan<byte> RowIn(Span<byte> buffer, byte[] key)
    {
        if (!key.AsSpan().TryCopyTo(buffer[_rows.Length..])) return Row(key);
        _rows.CopyTo(buffer);
        return buffer[..(_rows.Length + key.Length)];
    }

    public byte[] RowKeyOf(ReadOnlySpan<byte> engineKey) => engineKey[_rows.Length..].ToArray();
}
