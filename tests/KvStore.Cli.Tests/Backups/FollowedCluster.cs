using System.Collections.Concurrent;
using System.Text;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Upgrade.Rings;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Cli.Backups;

/// <summary>Three nodes that consist only of engines in memory, and their follower. They hold one value.</summary>
internal sealed class FollowedCluster : IDisposable
{
    private static readonly byte[] ValueKey =
        DataKeys.State(new PartitionId(0), new BucketKey(BucketName.Default, Key.Of("value")));

    private readonly IArchiveStorage? _objects;
    private int _starts;

    /// <summary>Without <c>objects</c>, the archive is a folder on <see cref="Disk"/>.</summary>
    public FollowedCluster(IArchiveStorage? objects = null, ClusterId? id = null)
    {
        _objects = objects;
        Ring = RingPlanner.Create(id ?? new ClusterId(1, 2), Enumerable.Range(0, 3).Select(MemberOf), Ring.MinPartitions);
        Nodes = [.. Ring.Members.Select(member => new Machine(this, member.Id))];
        Source = new LocalSource(
            () => [.. Ring.Members.Select(member => member.Id)], node => NodeOf(node).Reach(), node => NodeOf(node).Files);
        Options = new FollowOptions(new BackupOptions(Time) { Remark = Messages.Enqueue });
        Decide(Ring, Nodes);
        Disk.CreateDirectory("/archive");
        Disk.Put("/archive/.DS_Store", []);
        Restart();
    }

    public FakeTimeProvider Time { get; } = new();

    public Ring Ring { get; private set; }

    public List<Machine> Nodes { get; }

    public LocalSource Source { get; }

    public MemoryFileSystem Disk { get; } = new() { HasWindowsRules = true };

    public FollowOptions Options { get; set; }

    public BackupWriter Writer { get; private set; } = null!;

    public ArchiveFollower Follower { get; private set; } = null!;

    public BackupFolder Folder => Writer.Folder;

    public Catalog Stored => Folder.ReadCatalog();

    /// <summary>What the last node would show in kv status.</summary>
    public FollowerProgress Reported => Nodes[^1].Data.Followers.Find(Writer.Catalog.Reader!)!;

    public ConcurrentQueue<string> Messages { get; } = [];

    public void Restart(IFileSystem? disk = null)
    {
        if (_starts++ > 0) Writer.Dispose();
        Writer = _objects is null
            ? BackupWriter.Open("/archive", Ring.Cluster, disk ?? Disk)
            : BackupWriter.Open(_objects, Ring.Cluster, $"writer-{_starts}");
        Follower = new ArchiveFollower(Source, Writer, Options, LogEvents.RingIn);
    }

    /// <summary>Writes the value, and runs rounds with their background jobs. Returns the time of the last.</summary>
    public async Task<DateTimeOffset> Round(string value, int rounds = 1)
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        Put(value);
        for (var round = 0; round < rounds; round++)
        {
            Time.Advance(Options.RoundEvery);
            await Follower.Step(CancellationToken.None);
            await Follower.Background;
        }
        return Time.GetUtcNow();
    }

    /// <summary>Runs rounds without a write.</summary>
    public async Task Idle(TimeSpan duration)
    {
        for (var end = Time.GetUtcNow() + duration; Time.GetUtcNow() < end;)
        {
            Time.Advance(Options.RoundEvery);
            await Follower.Step(CancellationToken.None);
            await Follower.Background;
        }
    }

    public void Put(string value)
    {
        foreach (var node in Nodes.Where(one => !one.IsAway)) node.Data.Store.Put(ValueKey, Encoding.UTF8.GetBytes(value));
    }

    public Task<BackupResult> BackUpOnce() => new BackupRun(Source, Writer, Options.Backup).Run(CancellationToken.None);

    /// <summary>Puts a new, complete node in the place of another.</summary>
    public void Replace(Machine old)
    {
        var member = MemberOf(Nodes.Count);
        var ring = RingDocument.Of(RingSteps.Relocate(Ring, old.Id, "gone:1"));
        Ring = (ring with
        {
            Members = [.. ring.Members.Select(one => one with { Id = Successor(one.Id) }).OrderBy(one => one.Id)],
            Owners = [.. ring.Owners.Select(Successor)],
            NextOwners = [.. ring.NextOwners.Select(Successor)],
            Removed = [old.Id],
        }).ToRing();
        old.IsAway = true;
        Nodes.Add(new Machine(this, member.Id));
        Decide(Ring, Nodes.Where(node => !node.IsAway));

        NodeId Successor(NodeId id) => id == old.Id ? member.Id : id;
    }

    /// <summary>Adds a member that owns nothing yet, and that the follower cannot reach. Only some nodes learn of it.</summary>
    public void Admit(params IEnumerable<Machine> informed)
    {
        var member = MemberOf(Nodes.Count);
        var ring = RingDocument.Of(Ring);
        var joining = new RingDocument.Member(member.Id, member.Address, member.Rack, member.Weight, member.Status);
        Nodes.Add(new Machine(this, member.Id) { IsAway = true });
        Decide((ring with { Epoch = Ring.Epoch.Next(), Members = [.. ring.Members, joining] }).ToRing(), informed);
    }

    /// <summary>Stores a ring as the nodes' journals do.</summary>
    public void Decide(Ring ring, IEnumerable<Machine> informed)
    {
        Ring = ring;
        foreach (var node in informed)
        {
            var batch = new WriteBatch();
            StoredRings.Append(node.Data.Store, ring, batch);
            node.Data.Store.Write(batch).ThrowIfRefused();
        }
    }

    /// <summary>Returns each node's value at a time, or null if the catalog does not offer that time.</summary>
    public string? ValuesAt(DateTimeOffset time, BackupFolder? folder = null)
    {
        folder ??= Folder;
        var catalog = folder.ReadCatalog();
        return catalog.Intervals.Any(interval => interval.From.Time <= time && time <= interval.To.Time)
            ? ValuesOf(folder, CutPlan.At(folder, catalog, time)!)
            : null;
    }

    public static string ValuesOf(BackupFolder folder, CutPlan plan) => string.Join(' ', plan.Nodes.Select(node =>
    {
        var scratch = new MemoryFileSystem();
        scratch.CreateDirectory("/base");
        foreach (var file in node.Base.Files) folder.Download(file, scratch, $"/base/{file.Name}");
        using var store = CheckpointStore.Open("/base", scratch);
        var value = store.Get(ValueKey) ?? [];
        var entries = node.Read(folder).SelectMany(bytes => LogEntries.In(bytes))
            .Where(one => one.Last > node.Base.Log!.Sequence).TakeWhile(one => !(one.Mark?.Stamp > plan.Earliest.Stamp));
        foreach (var entry in entries)
        {
            var rest = entry.Operations.Span;
            while (KvStore.Storage.CommitLog.Operations.TryRead(ref rest, out _, out var key, out var written))
                if (key.SequenceEqual(ValueKey)) value = written.ToArray();
        }
        return Encoding.UTF8.GetString(value);
    }));

    public void Dispose()
    {
        Writer.Dispose();
        foreach (var node in Nodes) node.Dispose();
    }

    private static RingMember MemberOf(int index) => RingMember.Of(new NodeId((ulong)(index + 1) << 32, 1), $"n{index}:4053");

    private Machine NodeOf(NodeId id) => Nodes.Single(node => node.Id == id);

    internal sealed class Machine : IDisposable
    {
        public Machine(FollowedCluster cluster, NodeId id, MemoryFileSystem? disk = null)
        {
            Files = disk ?? new MemoryFileSystem();
            var options = new EngineOptions { FileSystem = Files, MemtableBytes = 64 << 10, ReserveBytes = 0 };
            Id = id;
            Data = DataSet.Open("/data", options, id, id, 1);
            if (disk is null)
                Data.Join(cluster.Ring.Cluster, cluster.Ring.Partitions.Select(partition => (partition, ReplicaMeta.New)));
            Data.Marks.UseClock(() => cluster.Time.GetUtcNow() + Skew);
            Data.Marks.Begin();
            Checkpoints = new NodeCheckpoints(Data, "/data", () => cluster.Ring, cluster.Time, Files);
        }

        public NodeId Id { get; }

        public MemoryFileSystem Files { get; }

        public DataSet Data { get; }

        public NodeCheckpoints Checkpoints { get; }

        public TimeSpan Skew { get; set; }

        public bool IsAway { get; set; }

        /// <summary>Runs before each call, which waits for it.</summary>
        public Func<Task>? BeforeCall { get; set; }

        public async Task<NodeCheckpoints> Reach()
        {
            if (BeforeCall is { } before) await before();
            return IsAway ? throw new NodeUnavailableException("It is switched off.") : Checkpoints;
        }

        public void Dispose()
        {
            Checkpoints.Dispose();
            Data.Dispose();
        }
    }
}
