using System.Security.Cryptography;
using System.Text;

namespace KvStore.Cli.LocalCluster;

/// <summary>
/// The node.conf of a local node. kv up rewrites its first part, whose checksum is in the first line. The rest belongs to the
/// user, and overrides that part.
/// <para>Invariant: no edit is discarded without an error.</para>
/// </summary>
internal static class NodeSettingsFile
{
    private const string Origin = "# Written by kv up", Header = $"{Origin}, with the checksum ";
    private const string Divider = "# Add your own settings below this line. hocon/reference.conf has the defaults.\n";

    /// <summary>The start of the last line that kv up wrote before the file had a checksum.</summary>
    private const string LastGenerated = "\nakka.remote.dot-netty.tcp {";

    /// <param name="generated">The settings that follow from the cluster's layout.</param>
    /// <param name="own">The user's settings.</param>
    public static string TextOf(string generated, string own) => FirstPart(generated.ReplaceLineEndings("\n")) + Divider + own;

    /// <summary>Returns the user's settings, or null if the file does not exist.</summary>
    /// <exception cref="CliException">The first part was edited.</exception>
    public static string? OwnSettingsIn(string path)
    {
        if (!File.Exists(path)) return null;
        var text = File.ReadAllText(path).ReplaceLineEndings("\n");
        var parts = text.Split(Divider, count: 2);
        var generated = parts[0].Split('\n', count: 2)[^1];
        if (parts.Length == 2 && parts[0] == FirstPart(generated)) return parts[1];
        var isOfEarlierRelease = text.StartsWith($"{Origin}.", StringComparison.Ordinal);
        if (isOfEarlierRelease && text.Split(LastGenerated, count: 2) is [_, var rest])
            return rest.Split('\n', count: 2).ElementAtOrDefault(1) ?? "";
        throw new CliException(
            ExitCode.Failed,
            $"{path} was edited in the part that kv up rewrites; no node was started. Undo the edit, and add the setting at the "
            + "end of the file. To discard the edit, delete the file.");
    }

    private static string FirstPart(string generated)
    {
        var checksum = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(generated)))[..8];
        return $"{Header}{checksum}. Do not edit this part.\n{generated}";
    }
}
