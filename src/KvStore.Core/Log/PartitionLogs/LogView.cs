using KvStore.Core.Clocks;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>A node's view of one partition during the events of one pass.</summary>
/// <param name="Ring">The newest ring that the node has on disk.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Time">The clocks.</param>
/// <param name="Random">A random number, new for each pass.</param>
/// <param name="IsUnsuspected">Whether the failure detector considers a node alive. It may be this one.</param>
internal readonly record struct LogView(
    Ring Ring, PartitionId Partition, ReplicaTime Time, ulong Random, Func<NodeId, bool> IsUnsuspected)
{
    public Ring Ring { get; } = Ring;

    public PartitionId Partition { get; } = Partition;

    /// <summary>Whether the engine does not take writes at present.</summary>
    public bool IsDiskStalled { get; init; }

    /// <summary>The bytes of large batches that the node can still hold until its disk takes them.</summary>
    public long SpareBytes { get; init; }

    /// <summary>The approximate size of the log's rows.</summary>
    public long RowBytes { get; init; }

    /// <summary>Whether writes use the disk's reserved space.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>Whether a node is known to be slow; null if none is.</summary>
    public Func<NodeId, bool>? IsSlow { get; init; }

    /// <inheritdoc cref="HealthTable.IsCutOff"/>
    public bool IsCutOff { get; init; }

    public Distances Distances { get => field ?? Distances.None; init; }

    /// <summary>Whether a node is known to have a full disk; null if none is.</summary>
    public Func<NodeId, bool>? IsFull { get; init; }

    public TimeSpan Now => Time.Now;

    /// <summary>The last epoch that affected the partition. Ballots and messages carry it, and so outlast other rings.</summary>
    public RingEpoch Epoch => Ring.EpochOf(Partition);

    /// <summary>The members of the log are the partition's primaries, old and new.</summary>
    public PreferenceList List { get; } = Ring.PreferenceList(Partition, Ring.Replicas);

    public bool IsHealthy(NodeId node) => IsUnsuspected(node) && IsSlow?.Invoke(node) != true;

    /// <summary>Whether this node's disk is full, or full disks leave no reachable majority with space.</summary>
    public bool LacksSpace()
    {
        if (IsDiskFull || IsFull is null) return IsDiskFull;
        var full = 0;
        var writable = 0;
        foreach (var node in List.Primaries)
        {
            if (IsFull(node)) full++;
            else if (IsUnsuspected(node)) writable++;
        }
        return full > 0 && writable <= List.Primaries.Length / 2;
    }
}
