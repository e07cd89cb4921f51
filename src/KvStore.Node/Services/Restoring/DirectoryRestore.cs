using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Data;
using KvStore.Node.Membership;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Restoring;

/// <summary>
/// Builds one node's data directory from its copy in a backup: it fetches the base, replays the whole log up to the cut, and
/// binds the result to the new cluster. Owned by the node's start; blocks on the disk and the network.
/// <para>Invariants: (1) the marker is durable before the first file, and is deleted after the last write is durable; (2) only a
/// directory that has the marker loses files; (3) the engine's lock is held for every change.</para>
/// </summary>
internal sealed class DirectoryRestore(BackupFolder folder, PhysicalPlan plan, string directory, EngineOptions engine)
{
    private const int FilesAtOnce = 4;

    /// <summary>Receives the stored size of each file and chunk that is done, on any thread.</summary>
    public Action<long>? OnRead { get; init; }

    private IFileSystem Files => engine.FileSystem;

    /// <summary>Whether a directory has no node's data, or only that of an unfinished restore.</summary>
    public static bool IsDue(IFileSystem files, string directory)
    {
        var names = files.DirectoryExists(directory) ? files.List(directory) : [];
        return names.Contains(DataSet.RestoringMarker) || !names.Any(IsOfEngine);
    }

    /// <param name="node">One of the plan's nodes.</param>
    /// <param name="dataSet">A random id. The other nodes thus reject a directory that is restored a second time.</param>
    /// <param name="cancelled">Leaves the restore unfinished.</param>
    /// <exception cref="BackupException">The copy is damaged, pruned or unavailable.</exception>
    /// <exception cref="StorageException">The directory is in use, or cannot be written.</exception>
    public async Task Run(NodeHistory node, ulong dataSet, CancellationToken cancelled)
    {
        using var lease = BackupLease.Take(folder, node.Backup);
        Files.CreateDirectory(directory);
        StorePaths.SyncParent(Files, directory);
        using (Files.Lock(PathOf(FileNames.Lock)))
        {
            // Another process has finished the restore since the caller looked.
            if (!IsDue(Files, directory)) return;
            Mark();
            await FetchBase(node.Base, cancelled);
        }

        using var store = LsmStore.Open(
            directory, engine with { CreateIfMissing = false, Durability = Durability.None, Compression = Compression.Lz4 });
        var replay = new HistoryReplay(folder, node, plan.Stamp) { OnRead = OnRead };
        await replay.Apply(store, batch => store.Write(batch).ThrowIfRefused(), cancelled);
        var identity = new IdentityRecord(node.Base.Node, WireCodec.DecodeRing(plan.Ring).Cluster, dataSet);
        store.Write(Rebinding(store, identity)).ThrowIfRefused();
        store.Flush();
        Files.Delete(PathOf(DataSet.RestoringMarker));
        Files.SyncDirectory(directory);
    }

    private static bool IsOfEngine(string name) => name != FileNames.Lock && FileNames.TryParse(name, out _, out _);

    private static void DeleteAll(LsmStore store, byte[] prefix, WriteBatch batch)
    {
        using var records = store.NewIterator(new IterateOptions { Prefix = prefix });
        for (records.SeekToFirst(); records.Valid; records.Next()) batch.Delete(records.Key);
    }

    private void Mark()
    {
        var path = PathOf(DataSet.RestoringMarker);
        using var marker = Files.Exists(path) ? Files.OpenWrite(path) : Files.Create(path);
        marker.Sync();
        Files.SyncDirectory(directory);
    }

    private async Task FetchBase(NodeCopy copy, CancellationToken cancelled)
    {
        // An interrupted replay has left its own tables and commit log, which do not belong to the base's manifest.
        foreach (var name in Files.List(directory).Where(IsOfEngine).Except(copy.Files.Select(file => file.Name)))
            Files.Delete(PathOf(name));
        var limits = new ParallelOptions { MaxDegreeOfParallelism = FilesAtOnce, CancellationToken = cancelled };
#pragma warning disable RS0030 // A download blocks its thread.
        await Parallel.ForEachAsync(copy.Files, limits, (file, _) =>
        {
            Fetch(file);
            return ValueTask.CompletedTask;
        });
#pragma warning restore RS0030
        Files.SyncDirectory(directory);
    }

    private void Fetch(BackupFile file)
    {
        var path = PathOf(file.Name);
        if (Files.Exists(path) && Checksum.Of(Files, path) != file.Sha256) Files.Delete(path);
        if (!Files.Exists(path)) folder.Download(file, Files, path);
        try
        {
            using var written = Files.OpenWrite(path);
            written.Sync();
        }
        catch (StorageException)
        {
            // The next attempt would read the right bytes from the cache, and a second sync would report no error.
            Files.Delete(path);
            throw;
        }
        OnRead?.Invoke(file.Bytes);
    }

    /// <summary>Returns the writes that replace all that ties the data to the original cluster.</summary>
    private WriteBatch Rebinding(LsmStore store, IdentityRecord identity)
    {
        var batch = new WriteBatch().Put(DataKeys.Identity, identity.ToBytes());

        // The ring owner begins with the first ring if its journal is empty. No vote on an earlier epoch counts any more.
        batch.Put(DataKeys.FirstRing, plan.Ring);
        DeleteAll(store, PersistenceKeys.Events(RingRecord.Journal), batch);
        DeleteAll(store, PersistenceKeys.Snapshots(RingRecord.Journal), batch);

        // The peers have new data sets and sequence numbers, and would be rejected as replaced or as gone back in time.
        DeleteAll(store, DataKeys.PeerStarts(), batch);
        batch.Delete(DataKeys.PeerPositions);

        // The original's backups would be reported as protecting this cluster.
        batch.Delete(DataKeys.Followers);

        // The new node's settings would count as edited.
        batch.Delete(DataKeys.AcceptedSettings);
        foreach (var user in Enum.GetValues<CaFileUser>()) batch.Delete(DataKeys.ChainOnlyAuthorities(user));

        // A cut is like a power failure, even if this node was stopped at the time.
        return batch.Delete(DataKeys.CleanStop);
    }

    private string PathOf(string name) => $"{directory}/{name}";
}
