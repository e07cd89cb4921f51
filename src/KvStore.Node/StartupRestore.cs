using Akka.Actor;
using Akka.Event;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Node.Restoring;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>
/// Applies <c>kv-store.restore</c> to a node's start, which owns it.
/// <para>Invariants: (1) it never changes a directory that has a node's data; (2) a node takes only the copy that the plan
/// assigns to its address.</para>
/// </summary>
internal sealed class StartupRestore(ActorSystem system, NodeSettings settings, NodeStartup startup)
{
    /// <summary>With a cluster's id, the name of an empty file that stays when the node's data is set aside.</summary>
    private const string MarkerPrefix = "RESTORED-";

    private readonly RestoreSettings _restore = settings.Restore!;
    private readonly string _directory = StorePaths.Trimmed(settings.Storage.Directory);

    private IFileSystem Files => startup.FileSystem;

    /// <summary>
    /// A node that has set aside its data of the restored cluster joins under a new id. Its copy would only be rejected again.
    /// </summary>
    private bool IsRejoining => FormerData.Exists(settings, Files) && HasServedRestoredCluster;

    private bool HasServedRestoredCluster => Files.Exists(_restore.Plan)
        ? Files.Exists(MarkerOf(ReadPlan().Ring.Cluster))
        : Files.List(_directory).Any(name => name.StartsWith(MarkerPrefix, StringComparison.Ordinal));

    /// <summary>Checks the plan on the caller's thread, and restores on others. Does nothing if the node has data.</summary>
    /// <param name="enterStep">Receives the progress.</param>
    /// <exception cref="SettingsException">The plan is unreadable, or is not for this node.</exception>
    /// <exception cref="DataSetException">The restore has failed.</exception>
    public async Task Run(Action<string> enterStep)
    {
        if (IsRejoining || !DirectoryRestore.IsDue(Files, _directory)) return;

        // The next start would set the restored data aside, or take this node for one that may not form a cluster.
        if (FormerData.Exists(settings, Files) || FormerData.IsMarked(settings, Files))
            throw new DataSetException(
                $"{_directory} has the data of an earlier node. Nothing was restored. "
                + "Move former and RETIRED out of it, or give this node an empty data directory.");
        var (plan, ring) = ReadPlan();
        var node = OwnCopy(plan, ring);
        var source = _restore.Source ?? plan.Source;
        if (BackupFolder.IsInS3(source) && S3Package.FindOpener() is null)
            throw Mistake($"needs the package KvStore.Backups.S3 to read {source}");
        var log = Logging.GetLogger(system, typeof(StartupRestore));
        log.Info("This node restores {Bytes} bytes of node {Node} from {Source}", node.Bytes, node.Base.Node, source);
        foreach (var warning in plan.Unfinished) log.Warning("The restored data is incomplete: {Warning}", warning);
        enterStep(StartSteps.Restore);
        using var stop = new CancellationTokenSource();
#pragma warning disable RS0030 // It may take hours, and must not block the start of the application.
        var restoring = Task.Run(() => Restore(plan with { Source = source }, node, enterStep, stop.Token));
#pragma warning restore RS0030
        await Task.WhenAny(restoring, system.WhenTerminated);
        await stop.CancelAsync();
        await restoring;
        enterStep(StartSteps.Data);
    }

    /// <summary>Keeps an operator from taking other data for the restored data. The plan may be gone by now.</summary>
    /// <exception cref="DataSetException">The opened data is not that of the plan.</exception>
    public void RequireRestored(ClusterId cluster)
    {
        if (IsRejoining && cluster.IsNone) return;
        var isRestored = Files.Exists(_restore.Plan) ? ReadPlan().Ring.Cluster == cluster : RestoredRing.IsRestored(cluster);
        if (!isRestored)
            throw new DataSetException(
                $"{_directory} has data that is not from the plan {_restore.Plan}. Nothing was restored. "
                + $"Give this node an empty data directory, or remove {RestoreSettings.PlanPath}.");
        if (Files.Exists(MarkerOf(cluster))) return;
        using var marker = Files.Create(MarkerOf(cluster));
        marker.Sync();
        Files.SyncDirectory(_directory);
    }

    private string MarkerOf(ClusterId cluster) => $"{_directory}/{MarkerPrefix}{cluster}";

    private static SettingsException Mistake(string what) => new([$"{RestoreSettings.PlanPath}: {what}"]);

    private (PhysicalPlan Plan, Ring Ring) ReadPlan()
    {
        try
        {
            using var file = Files.OpenRead(_restore.Plan);
            var bytes = new byte[Math.Min(file.Length, BackupFolder.MaxDocumentBytes)];
            file.Read(0, bytes);
            var plan = ManifestFile.ReadPlan(_restore.Plan, bytes);
            return (plan, WireCodec.DecodeRing(plan.Ring));
        }
        catch (Exception problem) when (problem is StorageException or BackupException or WireFormatException)
        {
            throw Mistake($"{BackupException.CauseOf(problem)}. Give it a file from kv restore --write-plan of this release");
        }
    }

    private NodeHistory OwnCopy(PhysicalPlan plan, Ring ring)
    {
        if (ring.Level > startup.Highest)
            throw Mistake($"needs cluster version {ring.Level}. Check the release, and kv-store.node.max-cluster-version");
        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var address = $"{own.Host}:{own.Port}";
        var node = plan.Nodes.FirstOrDefault(one => address.Equals(AddressOf(one), StringComparison.OrdinalIgnoreCase))
            ?? throw Mistake(
                $"is for the nodes at {string.Join(", ", plan.Nodes.Select(AddressOf))}, and this one is at {address}. "
                + "Correct its address or the plan. To add a node to the restored cluster, start it without the plan");
        if (!settings.Id.IsNone && settings.Id != node.Base.Node)
            throw Mistake($"has node {node.Base.Node} at {address}. Set kv-store.node.id to that, or leave it empty");
        return node;

        string? AddressOf(NodeHistory one) => ring.Member(one.Base.Node)?.Address;
    }

    private async Task Restore(PhysicalPlan plan, NodeHistory node, Action<string> enterStep, CancellationToken cancelled)
    {
        var total = node.Bytes;
        var done = 0L;
        try
        {
            var objects = BackupFolder.IsInS3(plan.Source) ? S3Package.FindOpener()!(plan.Source, cancelled) : null;
            using var client = objects as IDisposable;
            var folder = objects is null ? BackupFolder.Open(plan.Source, Files) : BackupFolder.Open(objects);
            var restore = new DirectoryRestore(folder, plan, _directory, settings.Storage.EngineOptions(startup))
            {
                OnRead = bytes => enterStep($"{StartSteps.Restore} ({100 * Interlocked.Add(ref done, bytes) / total}%)"),
            };
            await restore.Run(node, NodeDisk.Get(system).FreshBits(startup), cancelled);
            cancelled.ThrowIfCancellationRequested();
        }
        catch (OperationCanceledException)
        {
            throw new NodeStoppedException("The actor system terminated during the restore. The next start continues it.");
        }
        catch (Exception problem) when (problem is BackupException or (StorageException and not StoreLockedException))
        {
            throw new DataSetException(
                $"The restore of {_directory} is unfinished: {BackupException.CauseOf(problem)}. The next start continues it. "
                + "If this node's copy is damaged, replace the node (kv replace), or run kv restore on an empty cluster.");
        }
    }
}
