using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Upgrade;

/// <summary>Opens the data directories of stopped nodes, and holds their locks until it is disposed. Not thread-safe.</summary>
internal sealed class StoppedCluster : IDisposable
{
    private readonly List<LsmStore> _stores = [];
    private readonly List<StoppedNode> _nodes = [];

    private StoppedCluster()
    {
    }

    /// <summary>The engine's options for a conversion. It writes no compressed table, which the first releases reject.</summary>
    public static EngineOptions Options { get; } = new()
    {
        CreateIfMissing = false,
        ReserveBytes = 0,
        MemtableBytes = 16 << 20,
        BlockCacheBytes = 16 << 20,
        MaxOpenTables = 100,
        // The keys of a transaction are written atomically, and each may be a large object.
        MaxBatchBytes = 1 << 30,
        Boundaries = DataKeys.Boundaries,
    };

    public IReadOnlyList<StoppedNode> Nodes => _nodes;

    /// <exception cref="DataSetException">A directory is missing, is in use, is damaged, or has no node's data.</exception>
    public static StoppedCluster Open(IEnumerable<string> directories, EngineOptions options)
    {
        var cluster = new StoppedCluster();
        try
        {
            foreach (var directory in directories.Select(StorePaths.Trimmed).Distinct()) cluster.Add(directory, options);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var store in _stores) store.Dispose();
    }

    private void Add(string directory, EngineOptions options)
    {
        const string NameIt = "Give the directory that kv-store.storage.directory names.";
        if (!options.FileSystem.DirectoryExists(directory)) throw Refusal("is not a directory", NameIt);
        if (options.FileSystem.Exists($"{directory}/{DataSet.RestoringMarker}"))
            throw Refusal("holds an unfinished restore", "Start its node with kv-store.restore.plan to finish it.");
        try
        {
            var store = LsmStore.Open(directory, options);
            _stores.Add(store);
            _nodes.Add(StoppedNode.In(directory, store) ?? throw Refusal("has no node's data that this release reads", NameIt));
        }
        catch (StoreMissingException)
        {
            throw Refusal("has no node's data", NameIt);
        }
        catch (StoreLockedException)
        {
            throw Refusal("is in use by another process", "Stop all nodes first, and give each directory only once.");
        }
        catch (DiskFullException)
        {
            throw Refusal("is on a full disk", "Free space on it.");
        }
        catch (Exception problem) when (problem is StorageException or WireFormatException)
        {
            throw new DataSetException(
                $"{directory} cannot be opened: {problem.Message.TrimEnd('.')}. No directory was converted. "
                + "If it is damaged, run kv upgrade without it and with --accept-risk, and then replace its node.");
        }

        DataSetException Refusal(string what, string advice) => new($"{directory} {what}. Nothing was changed. {advice}");
    }
}
