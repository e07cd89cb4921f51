using System.Globalization;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Identity;

namespace KvStore.Cli.Backups;

/// <summary>Prints the contents of backups as tables or as JSON.</summary>
internal static class BackupReport
{
    private const string NotCounted = "not counted";

    /// <summary>A listing checks only so many index pages in object storage, where each costs a request.</summary>
    private const int CheckedPages = 32;

    public static void Write(BackupFolder folder, BackupResult result, IReadOnlyList<string> removed, bool isPruned, bool asJson)
    {
        var backup = result.Manifest;
        foreach (var member in backup.Away)
            HttpVerb.Remark($"node {member.Id.Short()} is left out. {result.Away.GetValueOrDefault(member.Id)}");
        if (backup.Doubts.Count > 0)
            HttpVerb.Remark(
                $"warning: {string.Join(' ', backup.Doubts)} Make another backup when all nodes are up and have complete data.");
        if (asJson)
        {
            var seconds = Math.Round(result.Took.TotalSeconds, 3);
            Json.Write(
                new
                {
                    schema = 1,
                    outcome = Json.OutcomeOf(isPruned),
                    folder = folder.Path,
                    backup = JsonOf(backup, ArchiveDamage.None),
                    copied_bytes = result.CopiedBytes,
                    seconds,
                    removed,
                });
            return;
        }
        var nodes = new TextTable("node", "address", "copied", "whole partitions", "size");
        foreach (var node in NodesOf(backup))
            nodes.Add(
                node.Id.Short(), node.Address, node.IsCopied ? "yes" : "no", $"{node.WholePartitions}",
                ByteSize.Text(node.Bytes));
        nodes.Write(Console.Out);
        var buckets = new TextTable("bucket", "keys", "size", "items", "events", "snapshots");
        foreach (var (name, count) in BucketsOf(backup))
            buckets.Add(
                name, TextOf(count?.Keys), count is null ? "" : ByteSize.Text(count.Bytes), TextOf(count?.Items),
                TextOf(count?.Events), TextOf(count?.Snapshots));
        buckets.Write(Console.Out);
        Console.WriteLine(
            $"backup {backup.Name} is in {folder.Path}: {ByteSize.Text(BytesOf(backup))}, "
            + $"of which {ByteSize.Text(result.CopiedBytes)} were copied now, in {result.Took.TotalSeconds:0.0} s");
        if (removed.Count > 0) Console.WriteLine($"removed: {string.Join(", ", removed)}");
    }

    /// <returns>The exit code, which indicates failure if there is no backup, or a file is missing or damaged.</returns>
    public static int List(BackupFolder folder, bool asJson)
    {
        var table = new TextTable("backup", "begun", "nodes", "buckets", "keys", "size", "sure", "items", "events");
        List<object> backups = [], unreadable = [];
        var found = Check(folder);
        // A running backup may have pruned files after the check had read the catalog.
        if (found.Objects.Any()) found = Check(folder);
        foreach (var name in folder.Names())
        {
            if (!folder.TryRead(name, out var backup, out var problem))
            {
                HttpVerb.Remark($"{folder.ManifestPath(name)}: {problem}. Use another backup.");
                unreadable.Add(new { name, problem });
                continue;
            }
            backups.Add(JsonOf(backup, found));
            if (backup.Files.FirstOrDefault(found.IsDamaged) is { } file)
                HttpVerb.Remark(
                    $"warning: backup {name} has {ProgressLine.Count(backup.Files.Count(found.IsDamaged), "damaged file")}. "
                    + $"{folder.PathOf(file)}: {found.Problems[file.ObjectName]}. Run {Installation.Kv} verify {folder.Path}");
            var contents = ContentsOf(backup);
            table.Add(
                name, Begun(backup), $"{backup.Ring.Members.Length - backup.Away.Count()} of {backup.Ring.Members.Length}",
                $"{BucketsOf(backup).Count()}", TextOf(contents.Keys), ByteSize.Text(BytesOf(backup)),
                DoubtsOf(backup, found).Count == 0 ? "yes" : "no", TextOf(contents.Items), TextOf(contents.Events));
        }
        if (!asJson) table.Write(Console.Out);
        var timeline = new TimelineReport(folder.ReadCatalogOrEmpty(out var damage), found);
        if (damage is not null)
        {
            HttpVerb.Remark(damage.Message);
            unreadable.Add(new { name = Catalog.Name, problem = damage.Detail });
        }
        var intervals = timeline.Intervals;
        var gaps = timeline.Gaps;
        var events = timeline.Events;
        if (asJson) Json.Write(new { schema = 1, folder = folder.Path, backups, unreadable, intervals, gaps, events });
        else timeline.Write();
        foreach (var hole in found.Holes)
            HttpVerb.Remark($"warning: {hole.Name}: {hole.Problem}. Run {Installation.Kv} verify {folder.Path}");
        if (backups.Count + unreadable.Count == 0)
            HttpVerb.Remark($"{folder.Path} has no finished backup. Make one: {Installation.Kv} backup {folder.Path}");
        var isIntact = unreadable.Count == 0 && !found.Objects.Any();
        return isIntact && backups.Count > 0 ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Returns the sum of a backup's buckets.</summary>
    public static BucketContents ContentsOf(BackupManifest backup) => BucketsOf(backup).Select(bucket => bucket.Count).Aggregate(
        new BucketContents(0, 0, 0, 0, 0),
        (sum, count) => new BucketContents(
            sum.Keys + count?.Keys, sum.Items + count?.Items, sum.Events + count?.Events, sum.Snapshots + count?.Snapshots,
            sum.Bytes + count?.Bytes));

    private static ArchiveDamage Check(BackupFolder folder)
    {
        var catalog = folder.ReadCatalogOrEmpty(out _);
        var firstPage = folder.IsLocal ? catalog.FirstPage : Math.Max(catalog.FirstPage, catalog.OpenPage - CheckedPages);
        return new ArchiveCheck(folder).Run(catalog, firstPage);
    }

    private static IReadOnlyList<string> DoubtsOf(BackupManifest backup, ArchiveDamage damage)
    {
        if (!backup.Files.Any(damage.IsDamaged)) return backup.Doubts;
        var coverage = damage.CoverageOf(backup);
        return [.. coverage.Gaps, .. coverage.Doubts];
    }

    private static object JsonOf(BackupManifest backup, ArchiveDamage damage) => new
    {
        name = backup.Name,
        begun = Begun(backup),
        moment = backup.Cut is { } cut ? TimelineReport.Text(cut.Time) : null,
        cluster = backup.Ring.Cluster.ToString(),
        epoch = backup.Ring.Epoch.ToString(),
        sure = DoubtsOf(backup, damage).Count == 0,
        doubts = DoubtsOf(backup, damage),
        damaged_files = backup.Files.Count(damage.IsDamaged),
        keys = ContentsOf(backup).Keys,
        items = ContentsOf(backup).Items,
        events = ContentsOf(backup).Events,
        snapshots = ContentsOf(backup).Snapshots,
        bytes = BytesOf(backup),
        nodes = NodesOf(backup)
            .Select(node =>
                new
                {
                    node_id = node.Id.ToString(),
                    address = node.Address,
                    copied = node.IsCopied,
                    whole_partitions = node.WholePartitions,
                    bytes = node.Bytes,
                }).ToList(),
        buckets = BucketsOf(backup).Select(bucket => new
        {
            name = bucket.Name,
            keys = bucket.Count?.Keys,
            bytes = bucket.Count?.Bytes,
            items = bucket.Count?.Items,
            events = bucket.Count?.Events,
            snapshots = bucket.Count?.Snapshots,
        }).ToList(),
    };

    private static IEnumerable<(NodeId Id, string Address, bool IsCopied, int WholePartitions, long Bytes)>
        NodesOf(BackupManifest backup) =>
        from member in backup.Ring.Members
        join copy in backup.Copies on member.Id equals copy.Node into copies
        join file in backup.Files on member.Id equals file.Node into files
        select (member.Id, member.Address, copies.Any(), copies.Sum(copy => copy.WholePartitions.Count),
            files.Sum(file => file.Bytes));

    private static IEnumerable<(string Name, BucketCount? Count)> BucketsOf(BackupManifest backup) =>
        backup.Ring.Buckets.Definitions
            .Concat(backup.Ring.Buckets.Implicit.IntersectBy(backup.Counts.Select(count => count.Bucket), one => one.Name))
            .Select(bucket => (bucket.Name.Value, backup.Counts.FirstOrDefault(count => count.Bucket == bucket.Name)));

    private static string TextOf(long? count) => count is null ? NotCounted : $"{count}";

    private static long BytesOf(BackupManifest backup) => backup.Files.Sum(file => file.Bytes);

    private static string Begun(BackupManifest backup) =>
        backup.BegunAt.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
