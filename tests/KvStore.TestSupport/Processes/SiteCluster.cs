using KvStore.Transport.Delays;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// Node processes in the sites a, b and c, with the emulated network of kv up --sites between them. Site a is preferred, and the
/// initial members are dealt to the sites in turn. It owns the group. Not thread-safe.
/// </summary>
/// <param name="group">A group that has not been started.</param>
/// <param name="roundTripsMs">The round trips a-b, a-c and b-c; null for 20, 80 and 80 ms.</param>
internal sealed class SiteCluster(NodeGroup group, int[]? roundTripsMs = null) : IAsyncDisposable, IDisposable
{
    public static readonly IReadOnlyList<string> Sites = ["a", "b", "c"];

    private NetworkConditions _conditions = NetworkConditions.Of(Sites) with { RoundTripsMs = roundTripsMs ?? [20, 80, 80] };

    public NodeGroup Group => group;

    private string NetworkFile => Path.Combine(group.Folder, NetworkConditions.FileName);

    /// <summary>Starts a cluster with the default settings, including the number of partitions, except those given.</summary>
    public static Task<SiteCluster> Up(int nodes, int portOffset, int[]? roundTripsMs = null, string settings = "") =>
        new SiteCluster(new NodeGroup(nodes, portOffset), roundTripsMs).Start(_ => settings, _ => { });

    /// <inheritdoc cref="NodeGroup.StartMembers"/>
    public async Task<SiteCluster> Start(Func<int, string> settingsOf, Action<RealNode> prepare)
    {
        for (var number = 1; number <= group.Endpoints.Count; number++) Place(number, Sites[(number - 1) % Sites.Count]);
        await ProcessCluster.Started(group, async _ =>
        {
            await group.StartMembers(
                number => $"""
                    kv-store.cluster.sites = [{string.Join(", ", Sites)}]
                    kv-store.node.rack = {SiteOf(number)}
                    {settingsOf(number)}
                    """,
                prepare + UseNetwork, SiteOf);
            await group.UntilConnected();
        });
        return this;
    }

    public string SiteOf(int number) => _conditions.Ports[group.RemotingPort(number)];

    public IReadOnlyList<RealNode> NodesOf(string site) => [.. group.Nodes.Where(node => SiteOf(node.Number) == site)];

    /// <summary>Returns the setup that puts a client's actor system into a site. The caller disposes of it.</summary>
    public SiteNetwork NetworkOf(string site) => new(NetworkFile, site);

    /// <inheritdoc cref="NodeGroup.Join"/>
    public RealNode Join(string site, string settings = "", int seed = 1, Action<RealNode>? prepare = null)
    {
        var node = group.JoiningNode(group.Nodes.Count + 1, $"kv-store.node.rack = {site}\n{settings}", seed);
        Place(node.Number, site);
        prepare?.Invoke(node);
        UseNetwork(node);
        node.Start();
        return node;
    }

    public Task SetDelay(int[] roundTripsMs, int jitterMs = 0) =>
        Apply(_conditions with { RoundTripsMs = roundTripsMs, JitterMs = jitterMs });

    /// <summary>Silently holds all traffic between this site and the others. Its client ports stay open.</summary>
    public Task CutOff(string site) => Apply(_conditions with { CutOff = [.. _conditions.CutOff, site] });

    public Task Reconnect() => Apply(_conditions with { CutOff = [] });

    public Task Kill(string site) => Task.WhenAll(NodesOf(site).Select(node => node.Kill()));

    public Task Restart(string site) => Task.WhenAll(NodesOf(site).Select(node => group.Restart(node.Number)));

    public ValueTask DisposeAsync() => group.DisposeAsync();

    public void Dispose() => group.Dispose();

    private void UseNetwork(RealNode node) =>
        node.ConfigureEnvironment += environment => environment[SiteNetwork.Variable] = NetworkFile;

    private void Place(int number, string site)
    {
        var ports = new Dictionary<int, string>(_conditions.Ports) { [group.RemotingPort(number)] = site };
        (_conditions = _conditions with { Ports = ports }).Write(NetworkFile);
    }

    private Task Apply(NetworkConditions conditions) => (_conditions = conditions).Apply(NetworkFile);
}
