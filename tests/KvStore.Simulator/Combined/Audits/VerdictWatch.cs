using KvStore.Core.Causality;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node;
using KvStore.Simulator.Objects;
using KvStore.Wire;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>
/// Checks during the faults and the recovery that the nodes do not all call the data safe while a primary lacks an acknowledged
/// write. It notes the stored versions that were acknowledged, and later looks for them on every primary.
/// </summary>
internal sealed class VerdictWatch(Testbed testbed)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250), SampleEvery = TimeSpan.FromSeconds(5);

    /// <summary>A write may be in flight for its timeout. Its hint must then age, and be gossiped.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromSeconds(8);

    /// <summary>A coordinator that was paused leaves its hints late. That explains a missing write for this long.</summary>
    private static readonly TimeSpan MaxUnnoticed = TimeSpan.FromSeconds(6);

    /// <summary>A value that expires within this time may have been removed already, by a node whose clock is ahead.</summary>
    private static readonly TimeSpan ExpiresWithin = TimeSpan.FromDays(1);

    private readonly Queue<Sample> _samples = [];
    private readonly HashSet<(PartitionId Partition, Dot Dot)> _acknowledged = [];
    private TimeSpan? _lackingSince;
    private bool _isStopped;

    public List<string> Violations { get; } = [];

    private TimeSpan Now => testbed.World.Now;

    public async Task Run()
    {
        testbed.Nodes.OnWriteAcknowledged = OnAcknowledged;
        for (var sampleAt = Now; !_isStopped && Violations.Count == 0; await testbed.World.Delay(LookEvery))
        {
            Look();
            if (Now < sampleAt) continue;
            _samples.Enqueue(TakeSample());
            sampleAt = Now + SampleEvery;
        }
    }

    public void Stop()
    {
        _isStopped = true;
        testbed.Nodes.OnWriteAcknowledged = null;
    }

    private void OnAcknowledged(ReplicaProtocol.StoreReplica write)
    {
        foreach (var state in write.Others.Select(other => other.Set).Prepend(write.Set))
        {
            foreach (var sibling in state.Siblings) _acknowledged.Add((write.Partition, sibling.Dot));
        }
    }

    private void Look()
    {
        if (!_samples.TryPeek(out var sample) || Now - sample.TakenAt < MinAge) return;
        var nodes = StoredObjects.Serving(testbed.Nodes).ToList();
        if (!AllSaySafe(nodes))
        {
            _lackingSince = null;
            return;
        }
        var readable = nodes.FindAll(IsReadable);
        var missing = sample.Versions.SelectMany(version => MissingCopies(version, readable)).ToList();
        if (missing.Count == 0)
        {
            _samples.Dequeue();
            _lackingSince = null;
            return;
        }
        _lackingSince ??= Now;
        if (missing.Exists(write => sample.Hints.Contains((write.Node, write.Key))) || Now - _lackingSince >= MaxUnnoticed)
            Violations.Add(
                $"all nodes call the data safe at {Now}, but {missing[0].Node} lacks {missing[0].Version} of {missing[0].Key}, "
                + $"which was acknowledged before {sample.TakenAt} ({missing.Count} such)");
    }

    /// <summary>This is when <c>kv status</c> says so. A paused node would not answer it.</summary>
    private bool AllSaySafe(List<KvNode> nodes) =>
        nodes.Count > 0
        && !testbed.Serving.Any(node => testbed.Nodes.Machine(node).Process.IsPaused)
        && nodes.TrueForAll(node => node.Ring.Epoch == nodes[0].Ring.Epoch && node.Ring.Members.Length == nodes.Count)
        && nodes.TrueForAll(node => node.Safety.Level == SafetyLevel.Safe);

    /// <summary>A read would find a damaged block before the node does.</summary>
    private bool IsReadable(KvNode node) => !testbed.DamagedNodes.Contains(node.Settings.Id);

    private Sample TakeSample()
    {
        var versions = new List<StoredVersion>();
        var hints = new HashSet<(NodeId, BucketKey)>();
        foreach (var node in StoredObjects.Serving(testbed.Nodes).Where(IsReadable))
        {
            foreach (var (key, value) in StoredObjects.Records(node))
            {
                if (DataKeys.TryReadHint(key, out var hint)) hints.Add((hint.Primary, hint.Key));
                versions.AddRange(VersionsIn(node, key, value).Where(IsAcknowledged));
            }
        }
        return new Sample(Now, [.. versions.Distinct()], hints);
    }

    /// <summary>A write with an unknown outcome may reach some primaries at any time, and the others much later.</summary>
    private bool IsAcknowledged(StoredVersion version) => _acknowledged.Contains((version.Partition, version.Dot));

    private static IEnumerable<StoredVersion> VersionsIn(KvNode node, byte[] key, byte[] value)
    {
        if (!DataKeys.TryReadState(key, out var partition, out var name) || !SiblingSetCodec.TryRead(value, out var state))
            return [];
        if (node.Ring.Buckets.Find(name.Bucket) is not { } bucket) return [];
        return state.Siblings.ToArray().Select(sibling => new StoredVersion(partition, name, bucket.CreatedAt, sibling.Dot));
    }

    private IEnumerable<MissingWrite> MissingCopies(StoredVersion version, List<KvNode> nodes)
    {
        var ring = nodes[0].Ring;
        if (ring.Buckets.Find(version.Key.Bucket)?.CreatedAt != version.BucketCreatedAt) yield break;
        var primaries = ring.PreferenceList(version.Partition, ring.Replicas).Primaries;
        var copies = nodes.Where(node => primaries.Contains(node.Settings.Id))
            .ToDictionary(node => node.Settings.Id, node => StateAt(node, version));

        // The version may have been replaced since, and its successor reaped.
        if (copies.Values.FirstOrDefault(state => state.Contains(version.Dot)) is not { } holder) yield break;
        var mayBeReaped = holder.IsDeadAt((testbed.Now + ExpiresWithin).ToUnixTimeMilliseconds());
        foreach (var (node, state) in copies.Where(copy => !copy.Value.Context.Covers(version.Dot)))
        {
            var isOutdated = state.Siblings.ToArray().Any(sibling => holder.Context.Covers(sibling.Dot));
            if (!mayBeReaped || isOutdated) yield return new MissingWrite(node, version.Key, version.Dot);
        }
    }

    private static SiblingSet StateAt(KvNode node, StoredVersion version) =>
        node.Disk.Store.Get(DataKeys.State(version.Partition, version.Key)) is { } stored
        && SiblingSetCodec.TryRead(stored, out var state)
            ? state
            : SiblingSet.Empty;

    private sealed record StoredVersion(PartitionId Partition, BucketKey Key, RingEpoch BucketCreatedAt, Dot Dot);

    private sealed record Sample(TimeSpan TakenAt, List<StoredVersion> Versions, HashSet<(NodeId Primary, BucketKey Key)> Hints);

    private sealed record MissingWrite(NodeId Node, BucketKey Key, Dot Version);
}
