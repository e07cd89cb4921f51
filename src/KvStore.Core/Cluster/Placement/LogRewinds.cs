using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// The ring's record of rewinds. In a rewind, an operator lets logs continue without a majority of their
/// members, so their last batches may be lost. docs/internals/partition-log.md#rewinds describes what follows. Immutable.
/// </summary>
internal sealed class LogRewinds : IEquatable<LogRewinds>
{
    public const int MaxCount = ushort.MaxValue;

    public static readonly LogRewinds None = new(0, []);

    private readonly Dictionary<PartitionId, RewoundLogs> _byPartition = [];

    public LogRewinds(int count, ImmutableArray<RewoundLogs> groups)
    {
        Count = count;
        Groups = groups;
        foreach (var group in groups)
        {
            if (group.Epoch > Epoch) Epoch = group.Epoch;
            foreach (var partition in group.Partitions) _byPartition[partition] = group;
        }
    }

    public int Count { get; }

    /// <summary>The epoch of the last rewind, or none.</summary>
    public RingEpoch Epoch { get; }

    /// <summary>The last rewind of each log that has had one.</summary>
    public ImmutableArray<RewoundLogs> Groups { get; }

    /// <summary>Returns a ring of the same epoch that rewinds the logs of some partitions.</summary>
    /// <param name="before">The previous ring.</param>
    /// <param name="after">The ring in which the lost members are marked or left out.</param>
    /// <param name="partitions">The partitions; at least one.</param>
    public static Ring Rewind(Ring before, Ring after, IReadOnlyList<PartitionId> partitions)
    {
        var kept = before.Rewinds.Groups.Select(group => group with { Partitions = [.. group.Partitions.Except(partitions)] })
            .Where(group => !group.Partitions.IsEmpty);
        var added = partitions.GroupBy(OnlySurvivorOf).Select(group => new RewoundLogs(after.Epoch, group.Key, [.. group]));
        return new Ring(
            after.Cluster, after.Epoch, after.Replicas, after.Members, after.Owners, after.NextOwners, after.Phases,
            after.Removed, after.Buckets)
        {
            Level = after.Level,
            StrongEpochs = after.StrongEpochs with { Rewinds = new LogRewinds(before.Rewinds.Count + 1, [.. kept, .. added]) },
            Accounts = after.Accounts,
            Membership = after.Membership,
            ChosenSites = after.ChosenSites,
            Identity = after.Identity,
        };

        NodeId OnlySurvivorOf(PartitionId partition) => before.PreferenceList(partition, before.Replicas).AllPrimaries
            .RemoveAll(node => !after.Contains(node) || after.IsLost(node)) is [var only] ? only : NodeId.None;
    }

    /// <summary>Returns the next ring, with a rewind that names no log. All logs resume, and keep their voters.</summary>
    public static Ring ResumeAll(Ring ring)
    {
        var groups = ring.Rewinds.Groups.RemoveAll(group => group.Partitions.IsEmpty)
            .Add(new RewoundLogs(ring.Epoch.Next(), NodeId.None, []));
        return ring.Next(strongEpochs: ring.StrongEpochs with { Rewinds = new LogRewinds(ring.Rewinds.Count + 1, groups) });
    }

    /// <summary>Returns the last rewind of a partition's log, or null.</summary>
    public RewoundLogs? Of(PartitionId partition) => Count == 0 ? null : _byPartition.GetValueOrDefault(partition);

    public bool Equals(LogRewinds? other) =>
        Count == other?.Count && Epoch == other.Epoch && Entries().SequenceEqual(other.Entries());

    public override bool Equals(object? obj) => Equals(obj as LogRewinds);

    public override int GetHashCode() => Count;

    private IEnumerable<(RingEpoch, NodeId, PartitionId)> Entries() =>
        Groups.SelectMany(group => group.Partitions.Select(partition => (group.Epoch, group.OnlySurvivor, partition)));
}

/// <param name="Epoch">The epoch in which the logs were rewound.</param>
/// <param name="OnlySurvivor">The member that was left, if there was exactly one; otherwise none.</param>
/// <param name="Partitions">The partitions of the logs.</param>
internal sealed record RewoundLogs(RingEpoch Epoch, NodeId OnlySurvivor, ImmutableArray<PartitionId> Partitions);
