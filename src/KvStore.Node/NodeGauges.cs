using System.Diagnostics.Metrics;
using KvStore.Core.Clocks;
using KvStore.Core.Placement;
using KvStore.Node.Health;

namespace KvStore.Node;

/// <summary>
/// A node's gauges in the meter "KvStore.Node", tagged with its id. They are evaluated only while observed, on any thread. A
/// meter stays alive until it is disposed, so it refers to the node weakly: a node that ends without disposing it would otherwise
/// leak.
/// </summary>
internal static class NodeGauges
{
    private static readonly Measurement<long>[] Nothing = [];
    private static readonly Measurement<double>[] NoSeconds = [];

    /// <summary>Publishes the gauges until the result is disposed.</summary>
    public static IDisposable Observe(NodeContext node)
    {
        var meter = new Meter("KvStore.Node");
        var tag = new KeyValuePair<string, object?>("node", node.Self.Id.ToString());
        var observed = new WeakReference<NodeContext>(node);
        Gauge("kv.ring.epoch", "{epoch}", "The ring's epoch on this node. A lasting difference means that nodes are disconnected",
            n => (long)(n.Ring.Value?.Epoch.Number ?? 0));
        Gauge("kv.ring.members", "{node}", "Members of the ring", n => n.Ring.Value?.Members.Length ?? 0);
        Gauge("kv.ring.moving", "{partition}", "Partitions that are moving to new primaries", n => Moving(n.Ring.Value));
        Gauge("kv.members.unreachable", "{node}", "Members that this node cannot reach", Unreachable);
        Gauge("kv.data.risk", "{level}", "0 if the data is safe, 1 if it is degraded, and 2 if it is at risk",
            n => n.Ring.Value is null ? 0 : (long)NodeSafety.Of(n).Level);
        Gauge("kv.data.copies", "{copy}", "The intact copies of the partition that has the fewest",
            n => n.Ring.Value is null ? 0 : NodeSafety.Of(n).Copies.Min(count => count.Intact));
        Counter("kv.data.repairs", "Damaged blocks and logs that were healed",
            n => n.Disk.Damage.Healed + n.Disk.LogHealth.Repairs, "{repair}");
        Gauge("kv.hints.waiting", "{hint}", "Hints stored for other nodes", n => n.Healing.Hints);
        Gauge("kv.hints.size", "By", "The size of the hinted data", n => n.Healing.HintBytes);
        Gauge("kv.tombstones.waiting", "{key}", "Deleted and expired keys that are not yet reaped", n => n.Healing.Tombstones);
        Gauge("kv.buckets.full", "{bucket}", "Buckets that refuse to grow", n => n.Sizes.All.Count(b => b.WhyFull is not null));
        Gauge("kv.cache.tombstones", "{key}", "Tombstones of caches, at their leader", n => n.Sizes.All.Sum(b => b.Tombstones));
        Counter("kv.evicted.keys", "Keys that this node has evicted from full buckets", n => n.Sizes.EvictedKeys, "{key}");
        Gauge("kv.outbox.size", "By", "Index changes that wait in the partitions this node leads", n => n.Outboxes.Bytes);
        Gauge("kv.admission.limit", "{request}", "The requests that the ports may have in flight", n => n.Admission.Limit);
        Gauge("kv.admission.load", "{request}", "The requests that count toward that limit", n => n.Admission.Load);
        Gauge("kv.admission.waiting", "{request}", "Connections and requests that await a turn", n => n.Admission.Waiting);
        Gauge("kv.memory.budget", "By", "The node's memory budget", n => n.Settings.Memory.TotalBytes);
        Gauge("kv.memory.requests", "By", "The memory that is reserved for client requests", n => n.RequestMemory.Held);
        Gauge("kv.memory.waiting", "{connection}", "Connections that wait for memory", n => n.RequestMemory.Waiting);
        Gauge("kv.pubsub.subscriptions", "{subscription}", "Subscriptions of this node's clients", n => n.PubSub.Subscriptions);
        Counter("kv.pubsub.published", "Messages that were published on this node", n => n.PubSub.Published);
        Counter("kv.pubsub.delivered", "Messages that were passed to this node's subscribers", n => n.PubSub.Delivered);
        Counter("kv.pubsub.dropped", "Messages for another node that was too slow or was disconnected", n => n.PubSub.Dropped);
        Gauge("kv.clock.corrected", "{node}", "1 while this node uses the cluster's median instead of its own clock",
            n => n.Clock.Cluster.State == ClockState.Corrected ? 1 : 0);
        meter.CreateObservableGauge<double>(
            "kv.clock.offset",
            () => observed.TryGetTarget(out var target)
                ? [new Measurement<double>(target.Clock.Cluster.Offset / 1000.0, tag)]
                : NoSeconds,
            "s", "How far this node's clock is ahead of the cluster's median; negative if behind");
        meter.CreateObservableGauge<long>(
            "kv.members.slow", () => observed.TryGetTarget(out var target) ? Slow(target, tag) : Nothing, "{node}",
            "1 for each reachable member that this node considers slow, with the reason");
        meter.CreateObservableGauge<double>(
            "kv.links.round_trip", () => observed.TryGetTarget(out var target) ? RoundTrips(target, tag) : NoSeconds, "s",
            "The shortest recent round trip to each reachable member in another site");
        Gauge("kv.backup.retained.size", "By", "Commit log that is kept only for backups",
            n => n.Disk.Store.Feed.Retention.Bytes);
        meter.CreateObservableGauge<long>(
            "kv.backup.age", () => observed.TryGetTarget(out var target) ? BackupAges(target, tag) : Nothing, "s",
            "The age of each continuous backup's last restorable time");
        meter.CreateObservableCounter<long>(
            "kv.port.requests", () => observed.TryGetTarget(out var target) ? Outcomes(target, tag) : Nothing, "{request}",
            "Requests of this node's clients, by port, data and outcome");
        return meter;

        void Gauge(string name, string unit, string description, Func<NodeContext, long> value) => meter.CreateObservableGauge(
            name, () => observed.TryGetTarget(out var target) ? [new Measurement<long>(value(target), tag)] : Nothing, unit,
            description);

        void Counter(string name, string description, Func<NodeContext, long> value, string unit = "{message}") =>
            meter.CreateObservableCounter(
                name, () => observed.TryGetTarget(out var target) ? [new Measurement<long>(value(target), tag)] : Nothing,
                unit, description);
    }

    /// <summary>Includes zeros, because Prometheus sees no increase in the first value of a series.</summary>
    private static IEnumerable<Measurement<long>> Outcomes(NodeContext node, KeyValuePair<string, object?> tag)
    {
        foreach (var tally in node.Requests.Ports.All)
        {
            var port = new KeyValuePair<string, object?>("port", tally.Port);
            var data = new KeyValuePair<string, object?>("data", tally.Data);
            yield return new Measurement<long>(tally.Done, tag, port, data, new("outcome", "done"));
            yield return new Measurement<long>(tally.Failed, tag, port, data, new("outcome", "failed"));
        }
    }

    private static IEnumerable<Measurement<long>> Slow(NodeContext node, KeyValuePair<string, object?> tag) =>
        from slow in node.Peers.Health.Slow
        where node.IsReachable(slow.Key)
        select new Measurement<long>(1, tag, new("member", slow.Key.ToString()), new("reason", slow.Value.Label()));

    private static IEnumerable<Measurement<double>> RoundTrips(NodeContext node, KeyValuePair<string, object?> tag) =>
        from link in node.Peers.Distances.Links
        where link.Value.IsKnown && node.IsReachable(link.Key)
        select new Measurement<double>(link.Value.RoundTrip.TotalSeconds, tag, new("member", link.Key.ToString()));

    private static IEnumerable<Measurement<long>> BackupAges(NodeContext node, KeyValuePair<string, object?> tag) =>
        BackupStatus.Of(node).Select(backup => new Measurement<long>(backup.AgeSeconds, tag, new("backup", backup.Name)));

    private static long Moving(Ring? ring) =>
        ring?.Phases.Count(phase => phase is MovePhase.WriteBothReadOld or MovePhase.WriteBothReadNew) ?? 0;

    private static long Unreachable(NodeContext node) =>
        node.Ring.Value?.Members.Count(member => member.Id != node.Self.Id
            && !(node.Peers.IsLinked(member.Id) && node.Reachability.IsUnsuspected(member.Id))) ?? 0;
}
