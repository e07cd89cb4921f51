using System.Diagnostics;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Membership;

/// <summary>
/// A node that kv has started on this machine, and that has asked to join.
/// <para>Invariant: a node's files are deleted only if the cluster, asked after the node has stopped, does not know it.</para>
/// </summary>
/// <param name="Node">The new node.</param>
/// <param name="IsMember">Whether its join was committed meanwhile, by another command or by automatic membership.</param>
internal sealed record LocalJoin(LocalNode Node, bool IsMember)
{
    /// <summary>Starts a node with the given node as its seed, and returns once the seed knows of the join.</summary>
    public static async Task<LocalJoin> Start(
        ClusterDirectory directory, ClusterLayout layout,
        NodeHttpClient endpoint, NodeStatus status, string? site, CancellationToken cancelled)
    {
        using var claim = directory.ClaimNextNode();
        var address = status.Address;
        layout = (directory.Load() ?? layout).WithJoiningNode(
            address[(address.IndexOf('@', StringComparison.Ordinal) + 1)..], out var node, site);
        LocalPorts.RequireFree([node], LocalPorts.StopTheOther);
        directory.WriteNodeFiles(layout);
        node = NodeProcess.Start(directory, node, init: false);
        directory.Save(layout.With(node));
        try
        {
            return await WaitUntilKnown(directory, node, endpoint, cancelled);
        }
        catch
        {
            await Withdraw(directory, layout, node, () => endpoint.GetRing(CancellationToken.None));
            throw;
        }
    }

    /// <summary>Returns the join if a ring has staged or committed it; otherwise null.</summary>
    public static LocalJoin? In(RingResponse ring, LocalNode node)
    {
        var isMember = ring.Members.Any(member => member.NodeId == node.Id);
        var isStaged = ring.Newcomers.Any(newcomer => newcomer.NodeId == node.Id);
        return isMember || isStaged ? new LocalJoin(node, isMember) : null;
    }

    /// <summary>Stops a node whose start has failed or was cancelled, and deletes its files.</summary>
    /// <exception cref="CliException">The node may hold data of the cluster, so its files were kept.</exception>
    public static async Task Withdraw(
        ClusterDirectory directory, ClusterLayout layout, LocalNode node, Func<Task<RingResponse>> readRing)
    {
        NodeProcess.Stop(node, TimeSpan.FromSeconds(5));
        if (await MayBeKnown(node, readRing))
            throw new CliException(
                ExitCode.Unknown,
                $"node {node.Index} was stopped, but it may have joined, so its files were kept. "
                + $"{Installation.Kv} up starts it again, and {Installation.Kv} ring shows whether it is a member.");
        directory.Save(layout.Without(node));
        Directory.Delete(directory.NodeFolder(node), recursive: true);
    }

    private static async Task<bool> MayBeKnown(LocalNode node, Func<Task<RingResponse>> readRing)
    {
        try
        {
            return In(await readRing(), node) is not null;
        }
        catch (CliException)
        {
            return true;
        }
    }

    private static async Task<LocalJoin> WaitUntilKnown(
        ClusterDirectory directory, LocalNode node, NodeHttpClient endpoint, CancellationToken cancelled)
    {
        var waited = Stopwatch.StartNew();
        var wait = NodeProcess.WaitFor(directory, node);
        while (true)
        {
            if (In(await endpoint.GetRing(cancelled), node) is { } join) return join;
            if (!NodeProcess.IsRunning(node))
                throw new CliException(ExitCode.Failed,
                    $"node {node.Index} stopped before it could ask to join; nothing was changed. Its log:\n"
                    + $"{NodeProcess.LogTail(directory, node)}");
            if (wait.IsOver(waited.Elapsed, reason: ""))
                throw new CliException(ExitCode.Failed,
                    $"node {node.Index} could not reach {endpoint.Place} in {StartWait.Limit.TotalSeconds} s and was stopped; "
                    + "nothing was changed. Its log:\n" + NodeProcess.LogTail(directory, node));
            await Task.Delay(100, cancelled);
        }
    }
}
