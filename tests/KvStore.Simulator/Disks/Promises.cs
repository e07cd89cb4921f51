using System.Buffers.Binary;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Simulator.Disks;

/// <summary>The start number and the terms on a node's disk at one moment. Damage must never make them fall.</summary>
internal sealed class Promises(KvNode before)
{
    private readonly uint _start = before.Disk.Data.StartNumber;
    private readonly Term?[] _terms = [.. before.Ring.Partitions.Select(partition => TermOf(before, partition))];

    /// <summary>Returns a violation, or null. An unreadable record is none.</summary>
    public string? BrokenBy(KvNode node)
    {
        if (node.Disk.TryReadRecord(DataKeys.StartNumber, mayWait: true, out var start) == RecordLookup.Done
            && (start is null || BinaryPrimitives.ReadUInt32BigEndian(start) < _start))
            return $"broken promise: {node.Settings.Id} has forgotten its start {_start}";
        return node.Ring.Partitions.Where(partition => TermOf(node, partition) < _terms[partition.Value])
            .Select(partition => $"broken promise: {node.Settings.Id} has forgotten {_terms[partition.Value]} of {partition}")
            .FirstOrDefault();
    }

    private static Term? TermOf(KvNode node, PartitionId partition) =>
        node.Disk.TryReadRecord(DataKeys.Meta(partition), mayWait: true, out var bytes) != RecordLookup.Done ? null
        : bytes is not null && ReplicaMetaCodec.TryRead(bytes, out var meta) ? meta.Term
        : Term.None;
}
