using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>Gets Redis replies in the form in which the scripts of tests/Releases recorded them.</summary>
internal static partial class StoredReplies
{
    /// <summary>Returns the output of redis-cli, without the details of which nodes replied and how fast.</summary>
    public static async Task<string> Ask(RealCluster cluster, int node, string command)
    {
        var asked = await Programs.Run("redis-cli", ["-p", $"{cluster.RespPort(node)}", "--no-raw"], command);
        var lines = asked.Output.Split('\n').TakeWhile(line => !line.EndsWith("\"primaries\"", StringComparison.Ordinal));
        return string.Join('\n', lines.Where(line => !Duration().IsMatch(line)));
    }

    [GeneratedRegex(@"^\([\d.]+s\)$")]
    private static partial Regex Duration();
}
