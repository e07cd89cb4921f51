using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Transport.Delays;
using KvStore.Transport.Processes;

namespace KvStore.Http.WebUi.Playing;

/// <summary>
/// The folder of a cluster started by kv up. It contains cluster.json, which only kv writes, and split.json, which lists the
/// numbers of the nodes that are partitioned from the rest. kv also writes ID.slow and ID.slow-disk while it slows down a node or
/// its disk, ID.frozen while it suspends one, and network.json if there are sites. Thread-safe.
/// </summary>
/// <param name="Location">The folder.</param>
/// <param name="Kv">The path of the kv program.</param>
internal sealed record PlayFolder(string Location, string Kv)
{
    /// <summary>
    /// The environment variable in which kv passes its own path to the nodes of a local cluster. It has no equivalent setting.
    /// </summary>
    public const string Variable = "KV_UP_PROGRAM";

    private string NetworkPartitionFile => Path.Combine(Location, "split.json");

    /// <summary>Null for a node that kv up cannot have started.</summary>
    public static PlayFolder? Of(string? configFile, string? kv) =>
        configFile is not null && File.Exists(kv)
            ? new PlayFolder(Path.GetFullPath(Path.Combine(configFile, "..", "..")), kv)
            : null;

    /// <summary>
    /// Returns the cluster's nodes, or null unless cluster.json records this process as that node. A copied folder or a manual
    /// start therefore has no playground.
    /// </summary>
    public IReadOnlyList<PlayNode>? NodesAround(NodeId self) =>
        Read<Layout>(Path.Combine(Location, "cluster.json"))?.Nodes is { } nodes
        && nodes.Any(node => node.Pid == Environment.ProcessId && node.Member() == self) ? nodes : null;

    public bool IsStalling(NodeId node) => File.Exists(Path.Combine(Location, $"{node}.slow"));

    public bool IsFrozen(NodeId node) => File.Exists(Path.Combine(Location, $"{node}.frozen"));

    public bool HasSlowDisk(NodeId node) => File.Exists(Path.Combine(Location, $"{node}.slow-disk"));

    /// <summary>Returns the network between the sites, or null without sites.</summary>
    public NetworkConditions? ReadNetwork() => NetworkConditions.Read(Path.Combine(Location, NetworkConditions.FileName));

    public int[] ReadNetworkPartition() => Read<int[]>(NetworkPartitionFile) ?? [];

    public void WriteNetworkPartition(int[] apart)
    {
        var next = $"{NetworkPartitionFile}.{Environment.ProcessId}";
        File.WriteAllText(next, JsonSerializer.Serialize(apart));
        SharedFile.Replace(next, NetworkPartitionFile);
    }

    public void HealNetworkPartition() => File.Delete(NetworkPartitionFile);

    private static T? Read<T>(string file)
        where T : class
    {
        try
        {
            return File.Exists(file) ? JsonSerializer.Deserialize<T>(SharedFile.ReadAllText(file)) : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or JsonException)
        {
            return null; // kv reports problems with its own files
        }
    }

    private sealed record Layout(IReadOnlyList<PlayNode>? Nodes);
}
