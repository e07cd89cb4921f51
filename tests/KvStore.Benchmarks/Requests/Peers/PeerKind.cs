namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>A replicated store that three nodes can be compared with.</summary>
/// <param name="Name">Its name in `--peers`.</param>
/// <param name="Source">Where its package comes from.</param>
internal sealed record PeerKind(
    string Name, string Title, string Program, string Source, string Package, Func<PeerServers, RequestsPlan, Peer> Create)
{
    public static PeerKind Valkey { get; } = new(
        "valkey", "Valkey", "valkey-server", "conda-forge", "valkey-server", (servers, plan) => new ValkeyPeer(servers, plan));

    public static IReadOnlyList<PeerKind> All { get; } =
    [
        Valkey,
        new("kvrocks", "Kvrocks", "kvrocks", "conda-forge", "kvrocks", (servers, plan) => new KvrocksPeer(servers, plan)),
        new("mongodb", "MongoDB", "mongod", "conda-forge", "mongodb", (servers, plan) => new MongoPeer(servers, plan)),
        new("garnet", "Garnet", "garnet-server", "NuGet", "garnet-server", (servers, plan) => new GarnetPeer(servers, plan)),
    ];

    public static IReadOnlyList<PeerKind> Select(string list)
    {
        string[] known = [.. All.Select(kind => kind.Name)];
        var names = list.Split(',').Select(name => Options.OneOf("peers", name, known)).ToHashSet();
        return [.. All.Where(kind => names.Contains(kind.Name))];
    }

    /// <summary>Starts the servers, and waits until they replicate. Reports a peer that cannot run, and returns null.</summary>
    /// <param name="number">Distinguishes the peers that run at the same time.</param>
    public Peer? TryStart(Testbed testbed, int number = 0)
    {
        if (PeerPrograms.Find(Program) is not { } program)
        {
            Report.NotRun($"Beside {Title}", Program, Package, Source);
            return null;
        }
        var servers = new PeerServers(
            $"{Title} {PeerPrograms.VersionOf(program)}", program, Path.Combine(testbed.Folder, Name),
            testbed.PeerEndpoints(number, PeerServers.Count));
        var peer = Create(servers, testbed.Plan);
        try
        {
            peer.Start();
            return peer;
        }
        catch (Exception cause) when (cause is IOException or TimeoutException)
        {
            peer.Dispose();
            Console.Error.WriteLine(cause.Message);
            Console.WriteLine($"\nBeside {Title}: **not run**, because it did not start. The standard error has the cause.");
            return null;
        }
    }
}
