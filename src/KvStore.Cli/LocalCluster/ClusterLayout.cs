using System.Security.Cryptography;
using System.Text.Json.Serialization;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// The layout of a local cluster. Node i uses ports 4052+i (remoting), 6379+i (RESP), 7999+i (DynamoDB), 8079+i (HTTP) and
/// 9109+i (console).
/// </summary>
/// <param name="IsFounded">Whether all nodes have started once. After that, an empty data directory means data loss.</param>
internal sealed record ClusterLayout(IReadOnlyList<LocalNode> Nodes, bool IsFounded = false)
{
    private const int RemotingBase = 4052, RespBase = 6379, HttpBase = 8079;

    /// <summary>Whether the nodes use TLS with each other and with clients.</summary>
    public bool HasTls { get; init; }

    /// <summary>Whether empty nodes start from a backup. It ends when the cluster is founded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRestoring { get; init; }

    /// <summary>Whether this release has started all nodes, so that their data needs no conversion.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsConverted { get; init; }

    /// <summary>The policy of the default bucket, if it was chosen when the cluster was created.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Policy { get; init; }

    /// <summary>The key placement of the default bucket, if it was chosen when the cluster was created.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Placement { get; init; }

    /// <summary>The sites with which the cluster was created, if any. The ring has their current order.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Sites { get; init; }

    /// <summary>The nodes that should be running.</summary>
    [JsonIgnore]
    public IEnumerable<LocalNode> Active => Nodes.Where(node => !node.IsRetired);

    [JsonIgnore]
    public int PortOffset => Nodes[0].HttpPort - HttpBase - Nodes[0].Index;

    /// <param name="nodes">The number of nodes.</param>
    /// <param name="portOffset">Added to every port, so that several clusters fit on one machine.</param>
    /// <param name="hasTls">Whether the nodes use TLS.</param>
    public static ClusterLayout New(int nodes, int portOffset, bool hasTls) =>
        new([.. Enumerable.Range(1, nodes).Select(index => NewNode(index, portOffset))]) { HasTls = hasTls };

    /// <summary>Returns the layout with its nodes dealt to the sites a, b, c and so on in turn. 0 means no sites.</summary>
    public ClusterLayout InSites(int count)
    {
        if (count == 0) return this;
        if (Nodes.Count < count)
            throw new CliException(
                ExitCode.Usage, $"{count} sites need at least {count} nodes; nothing was started. Raise --nodes.");
        string[] sites = [.. Enumerable.Range(0, count).Select(index => $"{(char)('a' + index)}")];
        return this with { Sites = sites, Nodes = [.. Nodes.Select((node, at) => node with { Site = sites[at % count] })] };
    }

    /// <summary>Refuses a cluster without sites, and a name that is not one of them.</summary>
    public void RequireSites(string? name = null)
    {
        if (Sites is null)
            throw new CliException(
                ExitCode.Usage,
                $"this cluster was created without sites; nothing was done. {Installation.Kv} up --sites 3 with another --data "
                + "creates one that has them.");
        if (name is not null && !Sites.Contains(name))
            throw new CliException(
                ExitCode.Usage, $"there is no site '{name}'; nothing was done. The sites are {string.Join(", ", Sites)}.");
    }

    public ClusterLayout With(LocalNode changed) =>
        this with { Nodes = [.. Nodes.Select(node => node.Index == changed.Index ? changed : node)] };

    public ClusterLayout Without(LocalNode gone) => this with { Nodes = [.. Nodes.Where(node => node.Index != gone.Index)] };

    public ClusterLayout Stopped() => this with { Nodes = [.. Nodes.Select(node => node with { Pid = 0, ProcessStarted = 0 })] };

    /// <summary>Returns the layout with an additional node that will join through the given seed.</summary>
    /// <param name="site">Null for the site with the fewest nodes.</param>
    public ClusterLayout WithJoiningNode(string seed, out LocalNode joiningNode, string? site = null)
    {
        if (site is not null) RequireSites(site);
        joiningNode = NewNode(Nodes.Max(node => node.Index) + 1, PortOffset) with
        {
            Seed = seed,
            Site = site ?? Sites?.MinBy(name => Active.Count(node => node.Site == name)),
            IsAdmitted = false,
        };
        return this with { Nodes = [.. Nodes, joiningNode] };
    }

    /// <summary>
    /// Returns the layout with each node marked as admitted or retired according to the ring. A leaving node stays active until
    /// it has handed off all its data.
    /// </summary>
    public ClusterLayout Following(RingResponse ring)
    {
        var status = ring.Members.ToDictionary(member => member.NodeId, member => member.Status);
        var removed = ring.Removed.ToHashSet();
        return this with
        {
            Nodes =
            [
                .. Nodes.Select(node => status.TryGetValue(node.Id, out var stands)
                    ? node with { IsAdmitted = true, IsRetired = stands is "removing" }
                    : node with { IsRetired = node.IsRetired || removed.Contains(node.Id) }),
            ],
        };
    }

    private static LocalNode NewNode(int index, int portOffset) => new(
        index, NewId(), RemotingBase + portOffset + index, RespBase + portOffset + index, HttpBase + portOffset + index, Pid: 0,
        ProcessStarted: 0);

    private static string NewId() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
}
