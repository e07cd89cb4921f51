using KvStore.Storage;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;
using KvStore.Upgrade;

namespace KvStore.Releases;

/// <summary>The data directories of a stored cluster, as /1, /2 and so on of a file system in memory.</summary>
/// <param name="Files">The file system.</param>
/// <param name="Nodes">The number of nodes.</param>
internal sealed record StoredDirectories(MemoryFileSystem Files, int Nodes)
{
    public IEnumerable<string> All => Enumerable.Range(1, Nodes).Select(node => $"/{node}");

    /// <summary>The time at which a conversion runs.</summary>
    public DateTimeOffset Now { get; init; }

    /// <summary>The settings file of each node.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>The time continues a minute after the cluster stopped, so its data never ages.</summary>
    public static StoredDirectories Of(StoredCluster stored)
    {
        var folder = Directory.CreateTempSubdirectory("kv-stored-").FullName;
        try
        {
            stored.UnpackTo(folder);
            var stoppedAt = stored.StoppedAt
                ?? Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Max(file => File.GetLastWriteTimeUtc(file));
            var loaded = new StoredDirectories(new MemoryFileSystem(), stored.Nodes) { Now = stoppedAt.AddMinutes(1) };
            foreach (var directory in loaded.All)
            {
                loaded.Files.CreateDirectory(directory);
                foreach (var file in Directory.GetFiles($"{folder}{directory}/data").Order(StringComparer.Ordinal))
                    loaded.Files.Put($"{directory}/{Path.GetFileName(file)}", File.ReadAllBytes(file));
            }
            return loaded with
            {
                Files = loaded.Files.Clone(),
                Settings = [.. loaded.All.Select(directory => File.ReadAllText($"{folder}{directory}/node.conf"))],
            };
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Returns options with which the engine runs on the caller's thread.</summary>
    public static EngineOptions OptionsOn(IFileSystem files) => StoppedCluster.Options with
    {
        FileSystem = files,
        Scheduler = () => new ManualScheduler(),
        MemtableBytes = 256 << 10,
        BlockCacheBytes = 1 << 20,
    };

    /// <summary>Copies the files of a directory into one that exists.</summary>
    public void CopyTo(string directory, MemoryFileSystem target, string to)
    {
        foreach (var name in Files.List(directory).Order(StringComparer.Ordinal))
        {
            using var file = Files.OpenRead($"{directory}/{name}");
            var bytes = new byte[file.Length];
            target.Put($"{to}/{name}", bytes.AsSpan(0, file.Read(0, bytes)));
        }
    }

    /// <summary>Opens some directories, or all.</summary>
    public StoppedCluster Open(params string[] directories) =>
        StoppedCluster.Open(directories.Length == 0 ? All : directories, OptionsOn(Files));

    /// <summary>Does what kv upgrade does with some directories, or with all.</summary>
    public void Convert(bool acceptsRisk = false, params string[] directories)
    {
        using var cluster = Open(directories);
        ClusterConversion.Run(cluster.Nodes, acceptsRisk, Now);
    }
}
