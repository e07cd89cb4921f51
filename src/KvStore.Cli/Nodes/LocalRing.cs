using System.Globalization;
using KvStore.Cli.LocalCluster;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Keeps the local cluster's layout in sync with its ring. The ring can also be changed through a node's console, through its
/// HTTP port, or by kv on another machine.
/// </summary>
internal static class LocalRing
{
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(5);

    /// <summary>Updates the layout from the ring of the first node that responds. Returns it unchanged if none does.</summary>
    public static async Task<ClusterLayout> Follow(ClusterDirectory directory, ClusterLayout layout, CancellationToken cancelled)
    {
        foreach (var node in layout.Nodes.Where(NodeProcess.IsRunning))
        {
            if (await RingOf(directory, layout, node, cancelled) is { } ring) return Follow(directory, layout, ring);
        }
        return layout;
    }

    /// <summary>
    /// Updates the layout from the newest ring of any running node. Just after a start, some may have an older one.
    /// </summary>
    public static async Task<ClusterLayout> FollowNewest(
        ClusterDirectory directory, ClusterLayout layout, CancellationToken cancelled)
    {
        var rings = await Task.WhenAll(
            layout.Nodes.Where(NodeProcess.IsRunning).Select(node => RingOf(directory, layout, node, cancelled)));
        return rings.OfType<RingResponse>().MaxBy(EpochOf) is { } newest
            ? Follow(directory, layout, newest)
            : layout;
    }

    /// <summary>Updates the layout from the given ring, and saves it if it changed.</summary>
    public static ClusterLayout Follow(ClusterDirectory directory, ClusterLayout layout, RingResponse ring)
    {
        var followed = layout.Following(ring);
        if (!followed.Nodes.SequenceEqual(layout.Nodes)) directory.Save(followed);
        return followed;
    }

    private static async Task<RingResponse?> RingOf(
        ClusterDirectory directory, ClusterLayout layout, LocalNode node, CancellationToken cancelled)
    {
        using var endpoint = new NodeHttpClient($"127.0.0.1:{node.HttpPort}", directory.KeysOf(layout).For(directory, node));
        try
        {
            return await endpoint.TryGet<RingResponse>("/v1/ring", Glance, cancelled);
        }
        catch (CliException)
        {
            // The login was refused. Starting the nodes needs no account, so the saved layout has to do.
            return null;
        }
    }

    private static RingEpoch EpochOf(RingResponse ring)
    {
        var parts = ring.Epoch.Split('.');
        return new RingEpoch(
            uint.Parse(parts[0], CultureInfo.InvariantCulture), ulong.Parse(parts[1], CultureInfo.InvariantCulture));
    }
}
