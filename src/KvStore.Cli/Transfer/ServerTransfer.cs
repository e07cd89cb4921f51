using KvStore.Transfer.Following;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

internal enum ServerTransferMode
{
    /// <summary>Copies keys whose writers have stopped.</summary>
    Once,

    Follow,

    /// <summary>Ends a transfer that has been following, whether its process still runs or not.</summary>
    Finish,
}

/// <summary>The command line of an import from a server, or of an export to one.</summary>
/// <param name="Server">The server.</param>
/// <param name="Rules">The user's choices.</param>
/// <param name="Folder">The work folder.</param>
/// <param name="Mode">When the transfer ends.</param>
/// <param name="Timeout">See <see cref="FollowTarget.Timeout"/>.</param>
internal sealed record ServerTransfer(
    RedisAddress Server, FollowRules Rules, string Folder, ServerTransferMode Mode, TimeSpan Timeout)
{
    public const string OtherKeys = "It was begun with another database, --bucket, --match, --into or --map.";

    public bool Restarts { get; init; }

    /// <summary>Whether to ask before a new import overwrites keys.</summary>
    public bool Asks { get; init; }

    public string ShadowFolder => Path.Combine(Folder, "shadow");

    /// <summary>The mapping's fingerprint; null for a --finish that names no keys, and so means the transfer's.</summary>
    public string? NamedMapping =>
        Mode == ServerTransferMode.Finish && Rules.Mapping is { Rules: [], Filter: { Buckets: [], Patterns: [] } }
            ? null
            : WorkFolder.Fingerprint(Rules.Mapping);

    /// <summary>Returns why a transfer that was begun with a mapping is not the one that is meant, or null.</summary>
    public string? MismatchOf(KeyMapping begun) =>
        NamedMapping is { } named && named != WorkFolder.Fingerprint(begun) ? $"{OtherKeys} Use those, or add --restart." : null;

    public void DeleteShadow()
    {
        if (Directory.Exists(ShadowFolder)) Directory.Delete(ShadowFolder, recursive: true);
    }
}
