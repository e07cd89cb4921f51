using System.Runtime.InteropServices;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Node.Disk;

/// <summary>The health of this node's partition logs. Each log writes its own entry, and any thread may read them.</summary>
internal sealed class LogHealthTable
{
    private readonly LogHealth[] _logs = new LogHealth[PartitionId.MaxCount];
    private long _repairs;

    /// <summary>The logs that are not intact.</summary>
    public IReadOnlyList<(PartitionId Partition, LogHealth Health)> Problems => AreAllIntact
        ? []
        : [.. _logs.Index().Where(log => log.Item != LogHealth.Intact).Select(log => (new PartitionId(log.Index), log.Item))];

    /// <summary>How often a log has become intact again after damage, a lost vote or a fork.</summary>
    public long Repairs => Interlocked.Read(ref _repairs);

    /// <summary>Every heartbeat asks for the problems, so the usual case is a vectorized search.</summary>
    private bool AreAllIntact => !MemoryMarshal.AsBytes(_logs.AsSpan()).ContainsAnyExcept((byte)LogHealth.Intact);

    public LogHealth this[PartitionId partition]
    {
        get => _logs[partition.Value];
        set => _logs[partition.Value] = value;
    }

    public void CountRepair() => Interlocked.Increment(ref _repairs);
}
