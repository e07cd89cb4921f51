using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade;
using KvStore.Upgrade.Rings;

namespace KvStore.Cli.Upgrades;

/// <summary>Converts the data directories of stopped nodes, for kv upgrade DIR... and kv up.</summary>
internal static class DirectoryUpgrade
{
    /// <exception cref="CliException">The conversion was refused, or has failed.</exception>
    public static void Run(IEnumerable<string> directories, bool acceptsRisk, bool wantsJson)
    {
        var converted = Convert(directories, acceptsRisk);
        if (wantsJson)
        {
            var nodes = converted.Select(
                one => new { directory = one.Directory, node_id = one.Node, level_before = one.Before, level = one.After });
            Json.Write(new { schema = 1, nodes });
            return;
        }
        var table = new TextTable("directory", "node", "level before", "level");
        foreach (var one in converted) table.Add(one.Directory, one.Node, $"{one.Before}", $"{one.After}");
        table.Write(Console.Out);
        HttpVerb.Remark("These directories are ready. Start their nodes with this release.");
        if (acceptsRisk) HttpVerb.Remark($"Then replace any member that was left out. {Installation.Kv} status names it.");
    }

    /// <summary>Converts a stopped local cluster, unless each node can convert its own directory.</summary>
    /// <exception cref="CliException">The conversion was refused, or has failed.</exception>
    public static void RunIfNeeded(IEnumerable<string> directories)
    {
        // A directory that is empty or cannot be opened is left to its node, which says what is wrong with it.
        var readable = directories.Select(directory => (Directory: directory, IsNeeded: NeedsOtherNodes(directory)))
            .Where(one => one.IsNeeded is not null).ToList();
        if (!readable.Exists(one => one.IsNeeded == true)) return;
        HttpVerb.Remark("converting the data of an earlier release");
        _ = Convert(readable.Select(one => one.Directory), acceptsRisk: false);
    }

    private static bool? NeedsOtherNodes(string directory)
    {
        try
        {
            using var cluster = StoppedCluster.Open([directory], DataSetDump.Untouched);
            return cluster.Nodes[0].WhyNotAlone() is not null;
        }
        catch (Exception problem) when (problem is DataSetException or StorageException)
        {
            return null;
        }
    }

    private static List<Converted> Convert(IEnumerable<string> directories, bool acceptsRisk)
    {
        try
        {
            using var cluster = StoppedCluster.Open(directories.Select(Path.GetFullPath), StoppedCluster.Options);
            ClusterConversion.Run(cluster.Nodes, acceptsRisk, DateTimeOffset.UtcNow);
            return [.. cluster.Nodes.Select(node =>
                new Converted(node.Directory, $"{node.Id}", node.Ring?.Level, StoredRings.CurrentIn(node.Store)?.Level))];
        }
        catch (DataSetException problem)
        {
            throw new CliException(ExitCode.Failed, problem.Message);
        }
    }

    /// <summary>The cluster versions are null for a node that has never joined.</summary>
    private sealed record Converted(string Directory, string Node, int? Before, int? After);
}
