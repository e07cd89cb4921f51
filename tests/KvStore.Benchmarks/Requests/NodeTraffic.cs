using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Requests;

/// <summary>Counts the TCP payload between nodes. The kernel's counters are the same for every build.</summary>
internal static partial class NodeTraffic
{
    public const string Program = "ss";

    /// <summary>Adds the traffic during a measurement to its sample, if the program is installed.</summary>
    public static Sample During(Func<Sample> measure, IReadOnlyList<RealNode> nodes)
    {
        if (PeerPrograms.Find(Program) is not { } program) return measure();
        var before = Total(program, nodes);
        var sample = measure();
        return sample with { BytesBetweenNodes = Total(program, nodes) - before };
    }

    /// <summary>Each connection between two nodes has exactly one end at a remoting port, which counts both directions.</summary>
    private static long Total(string program, IReadOnlyList<RealNode> nodes)
    {
        var filter = string.Join(" or ", nodes.Select(node => $"sport = :{node.Ports.Remoting}"));
        var sockets = Programs.Execute(program, "--tcp", "--info", "--numeric", filter).Output;
        return Bytes().Matches(sockets).Sum(match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"bytes_(?:acked|received):(\d+)")]
    private static partial Regex Bytes();
}
