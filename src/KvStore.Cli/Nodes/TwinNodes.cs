using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Finds the nodes of a local cluster that run from a copy of its directory, or from the original of this copy. They have the
/// same ids and addresses, so they form one cluster with this directory's nodes, and a change of it would reach both.
/// </summary>
internal static class TwinNodes
{
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(2);

    /// <exception cref="CliException">A node runs from a twin directory.</exception>
    public static async Task RequireNone(ClusterDirectory directory, ClusterLayout layout, CancellationToken cancelled)
    {
        var absent = layout.Active.Where(node => !NodeProcess.IsRunning(node)).ToList();
        if (absent.Count == 0) return;

        // The processes also show a node that is frozen, starting or needs a password, but only on Linux.
        var configs = ProcessControl.OptionsOfAll("--config");
        foreach (var node in absent) RequireOwn(directory, node, configs);
        var reported = await Task.WhenAll(absent.Select(node => DataDirectoryOf(directory, layout, node, cancelled)));
        foreach (var (node, path) in absent.Zip(reported)) RequireOwn(directory, node, [path]);
    }

    private static void RequireOwn(ClusterDirectory directory, LocalNode node, List<string> entries)
    {
        if (entries.Find(entry => directory.RunsFromTwin(node.Id, entry)) is not { } found) return;
        var twin = ClusterDirectory.PathAbove(found);
        // A twin's layout has the ids of all nodes, so only the folder tells which of them runs.
        var index = Path.GetFileName(Path.GetDirectoryName(found));
        throw new CliException(
            ExitCode.NothingThere,
            $"node {index} runs from {twin}, which holds the same cluster as {directory.Path}; nothing was done. "
            + $"Only one of them can be in use. To use this one, run {Installation.Kv} down --data {twin}");
    }

    /// <summary>Returns an empty text if the node does not tell it.</summary>
    private static async Task<string> DataDirectoryOf(
        ClusterDirectory directory, ClusterLayout layout, LocalNode node, CancellationToken cancelled)
    {
        try
        {
            var keys = directory.KeysOf(layout) with { Addressee = new Addressee { Node = node.Id } };
            using var endpoint = new NodeHttpClient($"127.0.0.1:{node.HttpPort}", keys);
            var status = await endpoint.TryGet<NodeStatus>(NodeHttpClient.StatusPath, Glance, cancelled);
            return status?.Directory ?? "";
        }
        catch (CliException)
        {
            // The login was refused, or the certificates are missing. Starting a node needs neither.
            return "";
        }
    }
}
