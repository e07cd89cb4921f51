using System.Collections.Concurrent;
using System.Text;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Cli.Backups;

/// <summary>
/// A cluster of nodes that consist only of disks and checkpoints. A test moves the data itself, when it chooses. The backups are
/// in memory.
/// </summary>
internal sealed class DiskCluster : ILogSource, IDisposable
{
    public const string FolderPath = "/safe/backups";

    public static readonly PartitionId Partition = new(0);

    private readonly string _directory = Directory.CreateTempSubdirectory("kv-test-").FullName;

    public DiskCluster(int nodes)
    {
        var members = Enumerable.Range(1, nodes)
            .Select(number => RingMember.Of(new NodeId((ulong)number << 32, 1), $"node{number}:4053"));
        Ring = RingPlanner.Create(new ClusterId(1, 2), members, Ring.MinPartitions);
        var list = Ring.PreferenceList(Partition, 3);
        Nodes = [.. list.Primaries.Concat(list.Fallbacks).Select(id => new Node(this, id, $"{_directory}/{id}"))];
        Disk.CreateDirectory("/safe");
    }

    public Ring Ring { get; set; }

    /// <summary>
    /// The nodes, starting with the primaries of <see cref="Partition"/>. They take their checkpoints in this order.
    /// </summary>
    public Node[] Nodes { get; }

    public MemoryFileSystem Disk { get; set; } = new();

    public BackupFolder Folder => BackupFolder.Open(FolderPath, Disk);

    /// <summary>The nodes' clock.</summary>
    public FakeTimeProvider Time { get; } = new();

    /// <summary>Called before a node takes a checkpoint, reports its position or seals its log.</summary>
    public Action<Node>? BeforeCutStep { get; set; }

    public Action<Node, long>? BeforeRead { get; set; }

    public ConcurrentBag<string> Summed { get; } = [];

    public async Task<BackupResult> Backup(BackupOptions? options = null, int keep = int.MaxValue, IFileSystem? disk = null)
    {
        using var writer = BackupWriter.Open(FolderPath, Ring.Cluster, disk ?? Disk);
        var result = await new BackupRun(this, writer, (options ?? new BackupOptions(Time)) with { Time = new NoWaiting() })
            .Run(CancellationToken.None);
        writer.Prune(keep);
        return result;
    }

    public BackupVerification Verify() => BackupVerification.Run(Folder, Folder.Names());

    /// <summary>Returns the values of a key in the checkpoints of a backup.</summary>
    public string[] Values(string key, string? backup = null) =>
    [
        .. Folder.Read(backup).Copies.Select(copy =>
        {
            using var store = Folder.OpenCopy(copy);
            return store.Get(DataKeys.State(Partition, NameOf(key)));
        }).OfType<byte[]>().Select(bytes => Encoding.UTF8.GetString(bytes)),
    ];

    /// <summary>Returns the values of a key in the newest backup, after its logs are replayed to the cut.</summary>
    public async Task<string[]> ValuesAtCut(string key)
    {
        var scratch = new ReplayOptions(new MemoryFileSystem(), "/scratch") { MaxMemtableBytes = 64 << 10 };
        using var saved = await CutReplay.Run(Folder, ChosenCut.Of(Folder.Read()), scratch, CancellationToken.None);
        List<string> values = [];
        foreach (var copy in saved.Manifest.Copies)
        {
            using var store = saved.Open(copy);
            if (store.Get(DataKeys.State(Partition, NameOf(key))) is { } bytes) values.Add(Encoding.UTF8.GetString(bytes));
        }
        return [.. values];
    }

    public void Put(string key, string value)
    {
        foreach (var node in Nodes.Take(3)) node.Put(key, value);
    }

    public void NextEpoch() => Ring = RingSteps.Relocate(Ring, Nodes[0].Id, "elsewhere:4053");

    public Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled) =>
        Task.FromResult<IReadOnlyList<NodeId>>([.. Nodes.Select(node => node.Id)]);

    public Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled) =>
        Task.FromResult<IReadOnlyList<BucketCount>>([]);

    public Task<Checkpoint> TakeBase(NodeId node, string reader, LogUse use, CancellationToken cancelled) =>
        Task.FromResult(ReachForCut(node).Take(reader, onlyForHints: false, use)!);

    public Task<CutMark> Position(NodeId node, CancellationToken cancelled) => Task.FromResult(ReachForCut(node).Log.Position());

    public Task<LogSeal> Seal(NodeId node, long stamp, CancellationToken cancelled) =>
        Task.FromResult(ReachForCut(node).Log.Seal(stamp));

    public Task<LogPiece?> ReadLog(
        NodeId node, string reader, ulong after, long imageOffset, ulong through, CancellationToken cancelled) =>
        Task.FromResult(Reach(node).Checkpoints.Log.Read(reader, after, through, LogCopier.ChunkBytes, imageOffset));

    public Task DropReader(NodeId node, string reader, CancellationToken cancelled)
    {
        Reach(node).Checkpoints.Log.Drop(reader);
        return Task.CompletedTask;
    }

    public Task Release(NodeId node, string reader, ulong through, RestorableInterval? restorable, CancellationToken cancelled) =>
        throw new NotSupportedException("Only a follower releases a log.");

    public Task DropCheckpoints() => throw new NotSupportedException("Only a follower drops its checkpoints.");

    public Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled)
    {
        Summed.Add(file);
        return Task.FromResult(Checksum.Of(RealFileSystem.Instance, PathOf(checkpoint, file)));
    }

    public Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled)
    {
        BeforeRead?.Invoke(Reach(checkpoint.Node), offset);
        using var opened = RealFileSystem.Instance.OpenRead(PathOf(checkpoint, file));
        Assert.Equal(piece.Length, opened.Read(offset, piece.Span));
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        foreach (var node in Nodes) node.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));

    private string PathOf(Checkpoint checkpoint, string file) => Reach(checkpoint.Node).Checkpoints.PathOf(checkpoint.Id, file)!;

    private NodeCheckpoints ReachForCut(NodeId id)
    {
        var node = Reach(id);
        BeforeCutStep?.Invoke(node);
        return node.Checkpoints;
    }

    private Node Reach(NodeId id) =>
        Array.Find(Nodes, node => node.Id == id && !node.IsAway) ?? throw new NodeUnavailableException("It is switched off.");

    internal sealed class Node : IDisposable
    {
        /// <summary>Tables are merged only when a test requests it.</summary>
        private static readonly EngineOptions Small = new()
        {
            MemtableBytes = 256 << 10,
            BlockCacheBytes = 0,
            ReserveBytes = 0,
            Durability = Durability.None,
            Level0CompactionTrigger = 12,
        };

        public Node(DiskCluster cluster, NodeId id, string path)
        {
            Id = id;
            Path = path;
            Data = DataSet.Open(path, Small, id, id, 1);
            Data.Join(cluster.Ring.Cluster, cluster.Ring.PartitionsOf(id, 3).Select(partition => (partition, ReplicaMeta.New)));
            Data.Marks.UseClock(cluster.Time.GetUtcNow);
            Data.Marks.Begin();
            Checkpoints = new NodeCheckpoints(Data, path, () => StaleRing ?? cluster.Ring, cluster.Time);
        }

        public NodeId Id { get; }

        public string Path { get; }

        public DataSet Data { get; }

        public NodeCheckpoints Checkpoints { get; }

        public bool IsAway { get; set; }

        public Ring? StaleRing { get; set; }

        public void Put(string key, string value) =>
            Data.Store.Put(DataKeys.State(Partition, NameOf(key)), Encoding.UTF8.GetBytes(value));

        public void KeepFor(Node primary, string key, string value, bool counts = true)
        {
            Put(key, value);
            Data.Store.Put(HintFor(primary, key), new HintRecord(1, value.Length, counts).ToBytes());
        }

        public void HandOver(Node primary, string key)
        {
            var state = DataKeys.State(Partition, NameOf(key));
            // The delivery and its acknowledgment carry their senders' stamps.
            primary.Data.Marks.Adopt(Data.Marks.Stamp());
            primary.Data.Store.Put(state, Data.Store.Get(state));
            Data.Marks.Adopt(primary.Data.Marks.Stamp());
            Data.Store.Write(new WriteBatch().Delete(state).Delete(HintFor(primary, key)));
        }

        public void Dispose()
        {
            Checkpoints.Dispose();
            Data.Dispose();
        }

        private static byte[] HintFor(Node primary, string key) => DataKeys.Hint(new HintId(primary.Id, Partition, NameOf(key)));
    }

    /// <summary>A clock on which a wait completes immediately and advances the time.</summary>
    private sealed class NoWaiting : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Advance(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
