namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>
/// A primary and two replicas of another store, at the closest durability to KvStore's that it offers. The primary gets all
/// requests. A peer owns its servers, and one thread uses it at a time.
/// </summary>
internal abstract class Peer(PeerServers servers, RequestsPlan plan) : IDisposable
{
    protected PeerServers Servers => servers;

    protected RequestsPlan Plan => plan;

    /// <summary>Starts the servers, and waits until both replicas follow the primary.</summary>
    public abstract void Start();

    /// <summary>Writes the plan's keys, warms the servers up, and returns the ways in which they are measured.</summary>
    public abstract IReadOnlyList<Contender> Prepare();

    /// <summary>Reports a replica that has dropped out, because the peer would have done less work than its table says.</summary>
    public void ReportLostReplicas()
    {
        if (!HasBothReplicas()) Console.WriteLine($"\n**{servers.Name} has lost a replica during the measurement.**");
    }

    public void Dispose() => servers.Dispose();

    protected abstract bool HasBothReplicas();

    protected Subject NewSubject(string suffix = "") =>
        new(servers.Name + suffix, plan, [servers.Primary], servers.ProcessIds, []);
}
