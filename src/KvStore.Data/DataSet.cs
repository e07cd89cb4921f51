using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data;

/// <summary>
/// One node's data: the open engine and its identity. Opening it locks the directory, checks the identity, increments the start
/// number and removes the clean-stop marker. These changes are durable before the data is used.
/// <para>There is one instance for each directory and process. The engine is thread-safe, but this object has a single
/// owner.</para>
/// Invariants: (1) no two starts of a data set have the same number; (2) the marker exists only between
/// <see cref="MarkCleanStop"/> and the next opening; (3) a directory that belongs to another node, cluster or program is rejected
/// unchanged; (4) a data set that another node has permanently rejected is not opened again.
/// </summary>
internal sealed class DataSet : IDisposable
{
    /// <summary>The file that marks a directory from before a physical restore's first file until its last write.</summary>
    internal const string RestoringMarker = "RESTORING";

    private const string Unreadable = "Nothing was changed. Use the release that wrote it, or replace this node.";
    private const string TakeItsPlace = "Replace it by a node with a new id and an empty data directory (kv replace).";

    /// <summary>More starts than a node has had since a copy of its directory was made.</summary>
    private const uint StartsSinceCopy = 10_000;

    private readonly string _directory;

    private DataSet(string directory, LsmStore store, IdentityRecord identity, uint start, bool isUnbroken)
    {
        _directory = directory;
        Store = store;
        Identity = identity;
        StartNumber = start;
        IsUnbroken = isUnbroken;
        Marks = new CutMarks(store);
        Followers = new FollowerTable(store);
    }

    public LsmStore Store { get; }

    public IdentityRecord Identity { get; private set; }

    /// <summary>The durable count of this data set's starts, from 1.</summary>
    public uint StartNumber { get; }

    /// <summary>Whether the last stop was clean, so that no write of the previous start can be missing.</summary>
    public bool IsUnbroken { get; }

    /// <summary>The encoded first ring of a cluster that this node has founded without a member list or restored.</summary>
    internal byte[]? FirstRing => Store.Get(DataKeys.FirstRing);

    /// <summary>The settings of a new cluster with which the node last started, or null if they are unknown.</summary>
    internal string? AcceptedSettings => Store.Get(DataKeys.AcceptedSettings) is { } text ? Encoding.UTF8.GetString(text) : null;

    internal CutMarks Marks { get; }

    internal FollowerTable Followers { get; }

    internal StartHistory History { get; private init; } = null!;

    /// <summary>Opens a node's data, or creates it if the directory has none.</summary>
    /// <param name="directory">The engine's directory.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="expected">The node that the data must belong to; none accepts any node.</param>
    /// <param name="fresh">A random node id, used if the directory is empty and no node is expected.</param>
    /// <param name="freshBits">The id of a new data set. It must differ from those of the node's other data sets.</param>
    /// <param name="mayBeEmpty">Whether an empty directory is allowed. Otherwise it is treated as lost data.</param>
    /// <exception cref="DataSetException">The data belongs to another node or program, is lost, or was rejected by another
    /// node.</exception>
    /// <exception cref="StorageException">The engine failed to open: it is locked, damaged, or of a newer release, or the disk is
    /// full and the reserve is not enough.</exception>
    public static DataSet Open(
        string directory, EngineOptions options, NodeId expected, NodeId fresh, ulong freshBits, bool mayBeEmpty = true) =>
        Open(directory, options, expected, fresh, freshBits, mayBeEmpty, convert: null);

    /// <summary>Also passes the engine to <c>convert</c>, before anything is read or written.</summary>
    internal static DataSet Open(
        string directory, EngineOptions options, NodeId expected, NodeId fresh, ulong freshBits, bool mayBeEmpty,
        Action<LsmStore>? convert)
    {
        // The directory would pass for an empty node, or for a node of the original cluster at some earlier time.
        if (options.FileSystem.Exists($"{StorePaths.Trimmed(directory)}/{RestoringMarker}"))
            throw new DataSetException(
                $"{directory} holds an unfinished restore. Nothing was changed. "
                + "Start the node with kv-store.restore.plan to finish it, or empty the directory.");
        var store = LsmStore.Open(directory, options);
        try
        {
            convert?.Invoke(store);
            var known = ReadIdentity(store, directory);
            if (known is not null && !expected.IsNone && known.Node != expected)
                throw new DataSetException(
                    $"{directory} holds the data of node {known.Node}, and this node is {expected}. Nothing was changed. "
                    + "Give this node its own data directory, or set kv-store.node.id to the id in the directory.");
            if (store.Get(DataKeys.Rejected) is { } why)
                throw new DataSetException(
                    $"{directory} cannot be used any more: {Encoding.UTF8.GetString(why)}. Nothing was changed. {TakeItsPlace}");
            if (known is null && !mayBeEmpty)
                throw new DataSetException(
                    $"{directory} is empty, but this node is one of the first nodes of its cluster. Nothing was changed. "
                    + $"If the cluster is new, start the node with --init. Otherwise its data was lost. {TakeItsPlace}");
            var identity = known ?? new IdentityRecord(expected.IsNone ? fresh : expected, ClusterId.None, freshBits);
            var start = checked(ReadNumber(store, DataKeys.StartNumber) + 1);
            var isUnbroken = known is not null && ReadNumber(store, DataKeys.CleanStop) == start - 1;
            var batch = new WriteBatch();
            var history = new StartHistory(store, identity.DataSet, start, batch);
            if (known is null)
                batch.Put(DataKeys.Identity, identity.ToBytes());
            batch.Put(DataKeys.StartNumber, Bytes(start)).Delete(DataKeys.CleanStop);
            store.WriteVital(batch).ThrowIfRefused();
            return new DataSet(directory, store, identity, start, isUnbroken) { History = history };
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Binds the data set to its cluster. The first call also writes each replica's initial metadata. Durable when it returns.
    /// </summary>
    /// <exception cref="DataSetException">The data set belongs to another cluster.</exception>
    public void Join(ClusterId cluster, IEnumerable<(PartitionId Partition, ReplicaMeta Meta)> beginnings) =>
        Join(cluster, beginnings, firstRing: null);

    /// <summary>Also stores a <see cref="FirstRing"/> atomically, which no setting could supply after a crash.</summary>
    internal void Join(ClusterId cluster, IEnumerable<(PartitionId Partition, ReplicaMeta Meta)> beginnings, byte[]? firstRing)
    {
        if (Identity.Cluster == cluster)
            return;
        if (!Identity.Cluster.IsNone)
            throw new DataSetException(
                $"{_directory} holds data of cluster {Identity.Cluster}, and this node's settings are for cluster {cluster}. "
                + "Nothing was changed. Give this node its own data directory, or correct kv-store.cluster.members.");
        var joined = Identity with { Cluster = cluster };
        var batch = new WriteBatch().Put(DataKeys.Identity, joined.ToBytes());
        if (firstRing is not null)
            batch.Put(DataKeys.FirstRing, firstRing);
        foreach (var (partition, meta) in beginnings)
            batch.Put(DataKeys.Meta(partition), ReplicaMetaCodec.Write(meta));
        Store.WriteVital(batch).ThrowIfRefused();
        Identity = joined;
    }

    /// <summary>Adds the identity and the starts to a batch, to replace records that may be damaged.</summary>
    internal void RewriteIdentity(WriteBatch batch)
    {
        batch.Put(DataKeys.Identity, Identity.ToBytes()).Put(DataKeys.StartNumber, Bytes(StartNumber));
        History.Rewrite(batch);
    }

    /// <summary>
    /// Makes the positions that peers have seen void, from the next opening on. Durable when it returns. The start number jumps,
    /// so the next start is not clean, and repeats no dot or ballot that was used after the directory was copied.
    /// </summary>
    /// <param name="requiredRewinds">See <see cref="StartHistory.RequiredRewinds"/>.</param>
    internal void Readmit(int requiredRewinds)
    {
        var start = checked(StartNumber + StartsSinceCopy);
        var batch = new WriteBatch().Put(DataKeys.StartNumber, Bytes(start));
        StartHistory.Readmit(batch, start, requiredRewinds);
        Store.WriteVital(batch).ThrowIfRefused();
    }

    /// <summary>The last start seen of each other node.</summary>
    public IReadOnlyList<(NodeId Peer, PeerStartRecord Last)> PeerStarts()
    {
        var starts = new List<(NodeId, PeerStartRecord)>();
        using var iterator = Store.NewIterator(new IterateOptions { Prefix = DataKeys.PeerStarts() });
        for (iterator.SeekToFirst(); iterator.Valid; iterator.Next())
        {
            if (!DataKeys.TryReadPeer(iterator.Key, out var peer) || !PeerStartRecord.TryRead(iterator.Value, out var last))
                throw new DataSetException($"{_directory}: the record of a peer's last start is invalid. {Unreadable}");
            starts.Add((peer, last));
        }

        return starts;
    }

    /// <summary>
    /// Records that all writes are complete, so that the next start may resume from this state. Durable when it returns.
    /// </summary>
    public void MarkCleanStop() =>
        Store.WriteVital(new WriteBatch().Put(DataKeys.CleanStop, Bytes(StartNumber))).ThrowIfRefused();

    /// <summary>
    /// Records that another node has seen a later start of this node, or a different data set. This data must never represent the
    /// node again, however often it is started. Durable when it returns.
    /// </summary>
    /// <param name="why">The reason that later starts report, as a phrase without a final period.</param>
    public void MarkTurnedAway(string why) =>
        Store.WriteVital(new WriteBatch().Put(DataKeys.Rejected, Encoding.UTF8.GetBytes(why))).ThrowIfRefused();

    /// <summary>Replaces <see cref="AcceptedSettings"/>. Durable when it returns.</summary>
    internal void AcceptSettings(string settings) =>
        Store.WriteVital(new WriteBatch().Put(DataKeys.AcceptedSettings, Encoding.UTF8.GetBytes(settings))).ThrowIfRefused();

    /// <summary>Returns the authorities that only completed chains in the CA file that was last in use.</summary>
    internal string[] ChainOnlyAuthorities(CaFileUser user) =>
        Encoding.UTF8.GetString(Store.Get(DataKeys.ChainOnlyAuthorities(user)) ?? [])
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Replaces <see cref="ChainOnlyAuthorities"/>. Durable when it returns.</summary>
    internal void RecordChainOnlyAuthorities(CaFileUser user, IEnumerable<string> keys)
    {
        var lines = Encoding.UTF8.GetBytes(string.Join('\n', keys));
        Store.WriteVital(new WriteBatch().Put(DataKeys.ChainOnlyAuthorities(user), lines)).ThrowIfRefused();
    }

    public void Dispose() => Store.Dispose();

    /// <summary>Returns the identity of a store's data, or null if the store is empty.</summary>
    /// <exception cref="DataSetException">The store does not contain a node's data in a readable format.</exception>
    internal static IdentityRecord? ReadIdentity(LsmStore store, string directory)
    {
        var bytes = store.Get(DataKeys.Identity);
        if (bytes is [IdentityRecord.ConvertingFormat, ..])
            throw new DataSetException(
                $"{directory} holds an unfinished conversion. Nothing was changed. Finish it with kv upgrade DIR...");
        if (bytes is not null)
            return IdentityRecord.TryRead(bytes, out var identity)
                ? identity
                : throw new DataSetException($"{directory} has a format that this release cannot read. {Unreadable}");
        using var iterator = store.NewIterator();
        iterator.SeekToFirst();
        return iterator.Valid
            ? throw new DataSetException(
                $"{directory} is not a node's data, but another store. Nothing was changed. Give the node its own directory.")
            : null;
    }

    private static uint ReadNumber(LsmStore store, ReadOnlySpan<byte> key) =>
        store.Get(key) is { Length: sizeof(uint) } bytes ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : 0;

    private static byte[] Bytes(uint number)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
        return bytes;
    }
}
