using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.Restoring;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>Builds one node's disk with <see cref="DirectoryRestore"/>, which a kill or a power failure may interrupt.</summary>
internal sealed class DiskRestore(Testbed testbed, BackupFolder backup, PhysicalPlan plan, int node)
{
    private const string Directory = "/data";

    private SimulatedCluster Nodes => testbed.Nodes;

    private SimulationRandom Random => testbed.World.Random;

    /// <summary>Leaves the machine down, and returns the violations.</summary>
    public async Task<List<string>> Run()
    {
        var violations = new List<string>();
        while (Random.Chance(0.3))
        {
            await Interrupt();
            if (IsUnfinished() && !await RefusesToStart())
                violations.Add($"unfinished restore: n{node + 1} has opened it without the plan");
        }

        // The node may fail right after its restore, which must then be durable.
        await Restore(Nodes.Files(node));
        Nodes.Revert(node, AfterCrash(Nodes.Files(node)));
        if (DirectoryRestore.IsDue(Nodes.Files(node), Directory)) violations.Add($"lost restore: n{node + 1} must repeat it");
        Nodes.Machine(node).Crash(CrashKind.Reset);
        return violations;
    }

    /// <summary>Restores to the end, but keeps the disk that a crash after a random change would have left.</summary>
    private async Task Interrupt()
    {
        var files = Nodes.Files(node);
        var changes = 0;
        await Restore(new FaultyFileSystem(files) { Done = OnCall });
        testbed.Timeline.Note($"the restore of n{node + 1} is interrupted");

        void OnCall(FileCall call)
        {
            if (!call.Changes) return;
            changes++;
            if (Random.Next(changes) == 0) Nodes.Revert(node, AfterCrash(files));
        }
    }

    private Task Restore(IFileSystem files)
    {
        var machine = Nodes.Machine(node);
        if (!machine.IsUp) machine.Restart();
        var process = machine.Process;
        var startup = new NodeStartup(NodeId.None)
        {
            FileSystem = files,
            Scheduler = () => new SimulatedEngineScheduler(process),
        };
        var restore = new DirectoryRestore(backup, plan, Directory, Nodes.Settings(node).Storage.EngineOptions(startup));
        var copy = plan.Nodes.Single(one => one.Base.Node == Nodes.Id(node));
        return restore.Run(copy, dataSet: Random.NextUInt64(), CancellationToken.None);
    }

    private MemoryFileSystem AfterCrash(MemoryFileSystem files) => Random.Chance(0.5)
        ? files.Clone()
        : files.AfterCrash(new CrashPlan(Random.NextDouble(), pieceBytes: 512, Random.Next(int.MaxValue)));

    /// <summary>Before the first copied file, the directory is that of an empty node, which may start.</summary>
    private bool IsUnfinished()
    {
        var files = Nodes.Files(node);
        var hasCopiedFiles = files.DirectoryExists(Directory) && files.List(Directory).Any(CheckpointStore.IsFileName);
        return hasCopiedFiles && DirectoryRestore.IsDue(files, Directory);
    }

    private async Task<bool> RefusesToStart()
    {
        var start = Nodes.Start(node);
        await Task.WhenAny(start, testbed.World.Delay(TimeSpan.FromSeconds(1)));
        Nodes.Crash(node, CrashKind.Reset);
        return start.IsFaulted;
    }
}
