using System.Globalization;
using KvStore.Transport.Delays;

namespace KvStore.Cli.LocalCluster;

/// <summary>Parses and describes the delays between the sites of a local cluster.</summary>
internal static class DelayText
{
    /// <summary>Parses one round trip for all pairs of sites, or a list with one for each pair.</summary>
    public static int[] RoundTrips(string text, NetworkConditions network)
    {
        int[] times = [.. text.Split(',').Select(time => Milliseconds(time, "delay"))];
        var pairs = network.Pairs().Select(NameOf).ToList();
        if (times is [var all]) return [.. pairs.Select(_ => all)];
        return times.Length == pairs.Count ? times : throw new CliException(
            ExitCode.Usage,
            $"{times.Length} delays do not fit {network.Sites.Count} sites; nothing was changed. "
            + $"Give one delay, or one for each of {string.Join(", ", pairs)}.");
    }

    public static int Milliseconds(string text, string what)
    {
        var digits = text.Trim() switch { "0" => "0", [.. var number, 'm', 's'] => number, _ => "" };
        return int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
            && time <= NetworkConditions.MaxDelayMs ? time : throw new CliException(
                ExitCode.Usage,
                $"'{text}' is not a valid {what}; nothing was changed. "
                + $"Give whole milliseconds from 0ms to {NetworkConditions.MaxDelayMs}ms, such as 40ms.");
    }

    public static string Of(NetworkConditions network) =>
        "round trips between sites: "
        + string.Join(", ", network.Pairs().Zip(network.RoundTripsMs, (pair, time) => $"{NameOf(pair)} {time} ms"))
        + (network.JitterMs > 0 ? $", plus up to {network.JitterMs} ms in each direction" : "");

    public static string OfCut(string site) => $"site {site} is cut off; {Installation.Kv} play reconnect {site} ends that";

    private static string NameOf((string First, string Second) pair) => $"{pair.First}-{pair.Second}";
}
