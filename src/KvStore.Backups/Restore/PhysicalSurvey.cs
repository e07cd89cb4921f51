using System.Security.Cryptography;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Backups.Restore;

/// <summary>
/// What a physical restore of one cut starts from. It reads the logs, but of the bases only the ring. Immutable.
/// <para>Invariant: its copies overlap every write quorum, and are a majority of the ring.</para>
/// </summary>
/// <param name="Source">The absolute path or the URL of the backups.</param>
/// <param name="Cut">The cut.</param>
/// <param name="Saved">The newest ring on the cut's disks.</param>
/// <param name="Copies">The usable copies, ordered by their nodes' former addresses.</param>
/// <param name="Warnings">A message for each member without one.</param>
internal sealed record PhysicalSurvey(
    string Source, ChosenCut Cut, Ring Saved, IReadOnlyList<NodeHistory> Copies, IReadOnlyList<string> Warnings)
{
    /// <summary>The members that are restored, in the order of <see cref="Copies"/>.</summary>
    public IReadOnlyList<RingMember> Members => [.. Copies.Select(copy => Saved.Member(copy.Base.Node)!)];

    /// <summary>Only object storage needs the <c>scratch</c> directory.</summary>
    /// <exception cref="BackupException">Nodes cannot start from this cut, or the storage is unavailable.</exception>
    public static async Task<PhysicalSurvey> Run(
        BackupFolder folder, ChosenCut cut, ReplayOptions? scratch, CancellationToken cancelled)
    {
        if (cut.Stamp == 0) throw Unusable("its copies are of different moments");
#pragma warning disable RS0030 // A download blocks its thread.
        var disks = await Task.WhenAll(
            cut.Plan.Nodes.Select(node => Task.Run(() => Read(folder, node, cut.Stamp, scratch, cancelled), cancelled)));
#pragma warning restore RS0030
        var damage = string.Concat(
            disks.Where(disk => disk.Damage is not null).Select(disk => $". Node {disk.Node.Short()}: {disk.Damage}"));
        var ring = disks.Select(disk => disk.Ring).OfType<Ring>().MaxBy(one => one.Epoch)
            ?? throw Unusable($"no copy can be read{damage}");
        if (ring.Level > ClusterVersion.Highest) throw NewerRelease();
        var usable = disks.Where(disk => disk.Damage is null && ring.Contains(disk.Node) && !ring.IsLost(disk.Node))
            .ToDictionary(disk => disk.Node);
        if (ProblemOf(ring, usable.Keys.ToHashSet()) is { } problem) throw Unusable(problem + damage);

        // A base does not record which logs were being copied, so the backup's own verdict counts too.
        var coverage = CutCoverage.Of(ring, usable.ToDictionary(disk => disk.Key, disk => disk.Value.State!));
        var doubts = coverage.Gaps.Concat(coverage.Doubts).Concat(cut.At is null ? cut.Plan.Manifest.Doubts : []);
        if (doubts.FirstOrDefault() is { } doubt) throw Unusable($"it lacks copies. {doubt.TrimEnd('.')}{damage}");

        var warnings =
            from member in ring.Members
            where !usable.ContainsKey(member.Id) && !ring.IsLost(member.Id)
            let why = Array.Find(disks, disk => disk.Node == member.Id)?.Damage ?? "the backup has no copy of it"
            select $"node {member.Id.Short()} is not restored: {why}. It counts as a lost node: use kv replace or kv remove";
        var copies = cut.Plan.Nodes.Where(node => usable.ContainsKey(node.Base.Node))
            .OrderBy(node => ring.Member(node.Base.Node)!.Address, StringComparer.Ordinal);
        var source = folder.IsLocal ? Path.GetFullPath(folder.Path) : folder.Path;
        return new PhysicalSurvey(source, cut, ring, [.. copies], [.. warnings]);
    }

    /// <summary>Returns why nodes cannot start from a ring, as a clause, or null if they can.</summary>
    public static string? ProblemOf(Ring saved, IReadOnlySet<NodeId> copied) =>
        OldRings.WhyNotAlone(saved) ?? RestoredRing.ProblemOf(saved, copied);

    /// <summary>Returns the plan of a new cluster, given an address for each of <see cref="Members"/>.</summary>
    public PhysicalPlan PlanAt(IEnumerable<string> addresses)
    {
#pragma warning disable RS0030 // Two restores of one backup must not get the same cluster id.
        var random = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
#pragma warning restore RS0030
        var cluster = RestoredRing.DescendantOf(Saved.Cluster, random);
        var byNode = Members.Select(member => member.Id).Zip(addresses).ToDictionary();
        var ring = RestoredRing.Of(OldRings.Raise(Saved), cluster, byNode);
        return new PhysicalPlan(Source, Cut.Stamp, WireCodec.EncodeRing(ring), Copies) { Unrestored = Warnings };
    }

    private static async Task<SurveyedDisk> Read(
        BackupFolder folder, NodeHistory node, long stamp, ReplayOptions? scratch, CancellationToken cancelled)
    {
        var copy = node.Base;
        using var lease = BackupLease.Take(folder, node.Backup);
        try
        {
            using var store = folder.IsLocal
                ? folder.OpenCopy(copy)
                : CheckpointStore.Open($"/node-{copy.Node.Short()}", new OnDemandCopy(folder, copy, scratch!));
            var first = StoredRings.NewestIn(store) ?? throw new BackupException("it has no ring");
            var state = new DiskState(copy.Log!.Stamp, first.Epoch, PartitionSet.Of(copy.WholePartitions), PartitionSet.Of([]));
            var scan = new DiskScan(state, StoredRings.In);
            await new HistoryReplay(folder, node, stamp).Read(scan.Read, cancelled);
            return new SurveyedDisk(copy.Node, scan.Rings.Prepend(first).MaxBy(ring => ring.Epoch), scan.States[^1], null);
        }
        catch (Exception problem) when (problem is CorruptionException or (BackupException and not ArchiveUnavailableException))
        {
            return new SurveyedDisk(copy.Node, Ring: null, State: null, BackupException.CauseOf(problem));
        }
        catch (WireFormatException)
        {
            throw NewerRelease();
        }
    }

    private static BackupException NewerRelease() =>
        new("A newer release wrote the ring of that time. Nothing was changed. Use its kv.");

    private static BackupException Unusable(string why) => new(
        $"Nodes cannot start from this backup, because {why}. Nothing was changed. "
        + "Choose another with --at or --backup, or start an empty cluster and run kv restore.");

    private sealed record SurveyedDisk(NodeId Node, Ring? Ring, DiskState? State, string? Damage);
}
