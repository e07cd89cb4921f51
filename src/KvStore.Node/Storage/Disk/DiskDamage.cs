using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>The state of a node's healing, which the healer shares with the replicas and with reports. Thread-safe.</summary>
internal sealed class DiskDamage
{
    private readonly int[] _suspensions = new int[PartitionId.MaxCount];
    private readonly ReplicaLoss[] _losses = new ReplicaLoss[PartitionId.MaxCount];
    private volatile Findings _found = Findings.None;
    private volatile IActorRef? _healer;
    private long _healed;

    public IActorRef Healer
    {
        get => _healer ?? ActorRefs.Nobody;
        set => _healer = value;
    }

    public Findings Found
    {
        get => _found;
        set => _found = value;
    }

    /// <summary>The number of blocks that are known to be damaged.</summary>
    public int Blocks => _found.Blocks;

    /// <summary>Whether the damage cannot heal by itself. <see cref="Findings.Obstacle"/> says what to do.</summary>
    public bool NeedsOperator => _found.NeedsOperator;

    /// <summary>The number of damaged blocks that were removed since the node started.</summary>
    public long Healed => Interlocked.Read(ref _healed);

    /// <summary>Whether any replica has yet to recover from a loss.</summary>
    public bool HasLosses => Array.Exists(_losses, static loss => loss != ReplicaLoss.None);

    /// <summary>Whether this node asks the others to lead its partitions.</summary>
    public bool YieldsLeadership { get; set; }

    /// <summary>Whether a partition has a damaged block, or has lost one and has not been compared since.</summary>
    public bool Affects(PartitionId partition) => LossOf(partition) != ReplicaLoss.None || _found.Partitions.Contains(partition);

    public ReplicaLoss LossOf(PartitionId partition) => _losses[partition.Value];

    /// <summary>Called by a partition's replica.</summary>
    public void SetLoss(PartitionId partition, ReplicaLoss loss)
    {
        if (Interlocked.Exchange(ref _losses[partition.Value], loss) != loss && loss != ReplicaLoss.None) WakeHealer();
    }

    /// <summary>Returns a number that changes whenever a replica is suspended or resumed.</summary>
    public int SuspensionOf(PartitionId partition) => Volatile.Read(ref _suspensions[partition.Value]);

    /// <summary>Whether a replica must stay closed, even if it restarts, because the healer is changing its records.</summary>
    public bool IsSuspended(PartitionId partition) => SuspensionOf(partition) % 2 != 0;

    /// <summary>Called only by the healer.</summary>
    public void SetSuspended(PartitionId partition, bool isSuspended)
    {
        if (IsSuspended(partition) != isSuspended) Interlocked.Increment(ref _suspensions[partition.Value]);
    }

    public void OnHealed(int blocks) => Interlocked.Add(ref _healed, blocks);

    public void WakeHealer() => _healer?.Tell(Check.Instance, ActorRefs.NoSender);

    /// <summary>The damage that is on disk.</summary>
    /// <param name="Blocks">The number of damaged blocks.</param>
    /// <param name="Partitions">The partitions whose data they may hold.</param>
    /// <param name="Obstacle">Why healing waits, and what to do; null while it proceeds.</param>
    /// <param name="NeedsOperator">Whether only an operator can remove the obstacle.</param>
    public sealed record Findings(
        int Blocks, IReadOnlySet<PartitionId> Partitions, string? Obstacle = null, bool NeedsOperator = false)
    {
        public static readonly Findings None = new(0, new HashSet<PartitionId>());
    }

    /// <summary>To the healer: there may be work.</summary>
    public sealed class Check : ILocalMessage
    {
        public static readonly Check Instance = new();
    }
}

/// <summary>What a replica has lost to damage, and has not recovered yet.</summary>
internal enum ReplicaLoss
{
    None,

    /// <summary>A range of records, which it does not serve until it has compared with the other primaries.</summary>
    Records,

    /// <summary>Its metadata, and so its promises. It stays closed until the healer has replaced them.</summary>
    Metadata,
}
