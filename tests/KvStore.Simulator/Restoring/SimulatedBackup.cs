using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Simulator.Runtime;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Restoring;

/// <summary>Runs the follower of <c>kv backup</c> on a machine of its own. Delayed calls take the place of HTTP.</summary>
internal sealed class SimulatedBackup(World world, SimulatedCluster cluster)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<string> _remarks = [];
    private BackupWriter _writer = null!;
    private Task _following = Task.CompletedTask;

    public TimeSpan BaseEvery { get; init; } = 9 * Second;

    public BackupFolder Folder => _writer.Folder;

    public string Remarks => string.Join('\n', _remarks);

    private IEnumerable<int> Nodes => Enumerable.Range(0, cluster.Count);

    /// <summary>Stays known while all nodes are down.</summary>
    private Ring NewestRing => field = Nodes.Select(cluster.Ring).Append(field).OfType<Ring>().MaxBy(ring => ring.Epoch)!;

    public void Start()
    {
        _writer = BackupWriter.Open("/archive", NewestRing.Cluster, new MemoryFileSystem { HasWindowsRules = true });
        var source = new LocalSource(
            () => [.. NewestRing.Members.Select(member => member.Id)], Call, node => cluster.Files(IndexOf(node)));
        var options = new BackupOptions(new SimulatedTime(world.AddMachine("follower").Process))
        {
            Remark = remark => _remarks.Add($"    {world.Now.TotalSeconds,8:0.000} {remark}"),
        };
        _following = new ArchiveFollower(source, _writer, new FollowOptions(options) { BaseEvery = BaseEvery }, LogEvents.RingIn)
            .Run(CancellationToken.None);
    }

    /// <summary>Waits until a time is restorable.</summary>
    public async Task Reach(DateTimeOffset time)
    {
        for (var deadline = world.Now + (10 * Second); !(_writer.Catalog.LastRestorable?.Time >= time);)
        {
            if (world.Now > deadline)
                throw world.Failed($"the backup has stalled at {_writer.Catalog.LastRestorable}\n{Remarks}");
            await await Task.WhenAny(_following, world.Delay(Second / 10));
        }
    }

    private int IndexOf(NodeId node) =>
        Nodes.FirstOrDefault(index => cluster.Ring(index) is not null && cluster.Node(index)!.Settings.Id == node, -1);

    private async Task<NodeCheckpoints> Call(NodeId node)
    {
        await world.Delay(world.Random.Between(TimeSpan.Zero, Second / 50));
        var index = IndexOf(node);
        return index >= 0
            ? cluster.Node(index)!.OpenCheckpoints(new SimulatedTime(cluster.Machine(index).Process), cluster.Files(index))!
            : throw new NodeUnavailableException("It is down.");
    }
}
