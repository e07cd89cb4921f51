using KvStore.Cli.LocalCluster;

namespace KvStore.Benchmarks.Faults;

/// <summary>What the nodes of a <see cref="NodeGroup"/> run, and how they differ from those of kv up.</summary>
/// <param name="App">The folder of the built programs.</param>
internal sealed record NodeSetup(string App)
{
    /// <summary>Lines that are added to each node's settings file.</summary>
    public string Settings { get; init; } = "";

    /// <summary>Further environment variables of the nodes.</summary>
    public IReadOnlyList<(string Name, string Value)> Variables { get; init; } = [];

    /// <summary>Whether the nodes open their DynamoDB ports.</summary>
    public bool ServesDynamoDb { get; init; }

    /// <summary>The library to preload into the nodes, or null.</summary>
    public string? Shim { get; init; }

    /// <summary>Starts a new cluster in a subfolder of the directory.</summary>
    public NodeGroup Start(int size, string directory, int portOffset) => ProcessCluster.Started(
        new NodeGroup(size, portOffset, directory) { HasDistinctAddresses = true },
        group => group.StartMembers(number => SettingsOf(NodePorts.Of(portOffset, number), size), Prepare))
        .GetAwaiter().GetResult();

    /// <summary>Like <see cref="Start"/>, in three sites with delay between them.</summary>
    public Task<SiteCluster> StartSites(int size, string directory, int portOffset) =>
        new SiteCluster(new NodeGroup(size, portOffset, directory))
            .Start(number => SettingsOf(NodePorts.Of(portOffset, number), size), Prepare);

    /// <summary>Starts a further node in a site. It serves no DynamoDB port.</summary>
    public RealNode Join(SiteCluster cluster, string site, string settings, int seed)
    {
        var threads = SharedMachine.LoopThreadsSetting(Environment.ProcessorCount, cluster.Group.Endpoints.Count);
        return cluster.Join(site, string.Join('\n', threads, Settings, settings), seed, Prepare);
    }

    private string SettingsOf(NodePorts ports, int size) => string.Join(
        '\n', SharedMachine.LoopThreadsSetting(Environment.ProcessorCount, size),
        ServesDynamoDb ? $"kv-store.listeners.dynamodb {{ enabled = on, port = {ports.DynamoDb} }}" : "", Settings);

    private void Prepare(RealNode node)
    {
        Directory.CreateDirectory(node.Folder);
        FaultShim.Set(FaultShim.ControlFileOf(node), DiskFault.None);
        node.Build = new NodeBuild(App, Path.Combine(App, "KvStore.Server.dll"), Path.Combine(App, "KvStore.Cli.dll"));
        node.ConfigureEnvironment = environment =>
        {
            SharedMachine.ShortenWarmUp(environment);
            foreach (var (name, value) in Variables) environment[name] = value;
            if (Shim is null) return;
            environment["LD_PRELOAD"] = Shim;
            environment["BENCH_FAULT_CONTROL"] = FaultShim.ControlFileOf(node);
            environment["BENCH_FAULT_ADDRESS"] = $"{node.Address}";
            // The shim sees paths with symbolic links resolved, so it is given only their end.
            environment["BENCH_FAULT_DATA"] = $"/{node.Number}/data";
        };
    }
}
