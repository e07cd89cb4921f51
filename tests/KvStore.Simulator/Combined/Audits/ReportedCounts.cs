using Akka.Actor;
using KvStore.Core.Counting;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.Node;
using KvStore.Node.Hints;
using KvStore.Simulator.Objects;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>Compares what the nodes of a recovered, idle cluster report with what their engines hold.</summary>
internal static class ReportedCounts
{
    public static async Task<List<string>> Check(SimulatedCluster cluster)
    {
        var violations = new List<string>();
        foreach (var node in StoredObjects.Serving(cluster))
        {
            var hints = await node.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
            violations.AddRange(Check(node, hints).Select(found => $"{found}, at {node.Settings.Id}"));
        }
        return violations;
    }

    private static IEnumerable<string> Check(KvNode node, HintStatus hints)
    {
        var owned = node.Ring.PartitionsOf(node.Settings.Id, node.Ring.Replicas).ToHashSet();
        var states = StoredObjects.Records(node)
            .Count(record => DataKeys.TryReadState(record.Key, out var partition, out _) && owned.Contains(partition));
        var rows = owned.SelectMany(partition => RowsOf(node, partition)).Aggregate(new RowCounts(), (sum, one) => sum.Plus(one));
        (string What, long Reported, long Stored)[] counts =
        [
            ("keys", node.Keys, states + rows.Keys),
            ("items", node.Disk.Rows.Items, rows.Items),
            ("events", node.Disk.Rows.Events, rows.Events),
            ("snapshots", node.Disk.Rows.Snapshots, rows.Snapshots),
            ("uncounted parts", node.Disk.Rows.Gaps, 0),
            ("incomplete partitions", node.IncompletePartitions, 0),
            ("hints", hints.Hints, Garbage.HintsOf(node).Count()),
        ];
        foreach (var (what, reported, stored) in counts.Where(count => count.Reported != count.Stored))
            yield return $"wrong count: {reported} {what} are reported, and {stored} are stored";
    }

    /// <summary>The copies must be equal, as the rest of the audit checks.</summary>
    public static IEnumerable<string> FalseAlarms(SimulatedCluster cluster) =>
        from node in StoredObjects.Serving(cluster)
        let safety = node.Safety
        where safety.Level != SafetyLevel.Safe || safety.Copies.Any(count => count.Intact < count.Wanted)
        select $"false alarm: {node.Settings.Id} says: {safety.Summary} {string.Join(' ', safety.Problems)}";

    /// <summary>Counts the rows themselves, and not the totals that are stored beside them.</summary>
    private static IEnumerable<RowCounts> RowsOf(KvNode node, PartitionId partition)
    {
        var log = LogCheck.LogOf(node, partition);
        if (log.ReadState() is null) yield break;
        foreach (var bucket in BucketRows.In(log))
        {
            var tables = new TableRowKeys(bucket);
            var journal = JournalTotals.SliceRows(log, bucket, from: []).Select(row => JournalKeys.SliceAreaOf(row.Key)).ToList();
            yield return new RowCounts(
                Keys: log.Scan(bucket.Records()).Count(row => StrongRecord.Decode(row.Value).Value.Exists),
                Items: tables.TablesIn(log).Sum(table => log.Scan(RowRange.WithPrefix(tables.Index(table, 0))).Count()),
                Events: journal.Count(area => area == JournalKeys.EventArea),
                Snapshots: journal.Count(area => area == JournalKeys.SnapshotArea));
        }
    }
}
