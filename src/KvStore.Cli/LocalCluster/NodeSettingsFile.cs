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
    private const string Header = "# Written by kv up, with the checksum ";
    private const string Divider = "# Add your own settings below this line. hocon/reference.conf has the defaults.\n";

    /// <summary>Returns the file's next content.</summary>
    /// <param name="path">The file, which need not exist.</param>
    /// <param name="generated">The settings that follow from the cluster's layout.</param>
    /// <exception cref="CliException">The first part was edited.</exception>
    public static string Updated(string path, string generated) =>
        FirstPart(generated.ReplaceLineEndings("\n")) + Divider + OwnSettingsIn(path);

    private static string OwnSettingsIn(string path)
    {
        var text = File.Exists(path) ? File.ReadAllText(path).ReplaceLineEndings("\n") : "";

        // A file without a checksum has no part for the user either.
        if (!text.Contains(Header, StringComparison.Ordinal)) return "";
        var parts = text.Split(Divider, count: 2);
        var generated = parts[0].Split('\n', count: 2)[^1];
        if (parts.Length == 2 && parts[0] == FirstPart(generated)) return parts[1];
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
