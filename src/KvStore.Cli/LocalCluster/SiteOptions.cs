using System.CommandLine;
using KvStore.Transport.Delays;

namespace KvStore.Cli.LocalCluster;

/// <summary>The options of kv up that divide a cluster into sites, and set the distance between them.</summary>
internal sealed class SiteOptions
{
    private const int MaxSites = 5;

    public Option<int?> Count { get; } = new("--sites")
    {
        Description = $"number of sites of a new cluster, 2 to {MaxSites}. They are named a, b, c and so on, and a is preferred",
    };

    public Option<string?> Delay { get; } = new("--delay")
    {
        Description = "round trip between sites, such as 40ms, or 20ms,80ms,80ms for a-b, a-c and b-c",
    };

    public Option<string?> Jitter { get; } = new("--jitter")
    {
        Description = "limit of a random delay that is added in each direction between sites, such as 10ms",
    };

    /// <summary>Returns the requested number of sites, or 0.</summary>
    public int CountIn(ParseResult parsed) => parsed.GetValue(Count) is < 2 or > MaxSites
        ? throw new CliException(ExitCode.Usage, $"--sites must be 2 to {MaxSites}; nothing was started.")
        : parsed.GetValue(Count) ?? 0;

    /// <summary>Returns the cluster's network with the options applied, or null if it has no sites. Writes nothing.</summary>
    public NetworkConditions? NetworkOf(ClusterDirectory directory, ClusterLayout cluster, ParseResult parsed)
    {
        var has = cluster.Sites?.Count ?? 0;
        var wanted = CountIn(parsed);
        if (wanted > 0 && wanted != has)
            throw new CliException(
                ExitCode.Failed,
                $"the cluster in {directory.Path} was created with {(has == 0 ? "no" : $"{has}")} sites, not {wanted}; "
                + "nothing was started. Leave out --sites, or use another --data.");
        var delay = parsed.GetValue(Delay);
        var jitter = parsed.GetValue(Jitter);
        if (directory.NetworkOf(cluster) is not { } network)
            return delay is null && jitter is null ? null : throw new CliException(
                ExitCode.Usage,
                "--delay and --jitter apply between sites; nothing was started. Create the cluster with --sites 3.");
        return network with
        {
            RoundTripsMs = delay is null ? network.RoundTripsMs : DelayText.RoundTrips(delay, network),
            JitterMs = jitter is null ? network.JitterMs : DelayText.Milliseconds(jitter, "jitter"),
        };
    }
}
