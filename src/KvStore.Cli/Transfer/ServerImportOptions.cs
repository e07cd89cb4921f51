using KvStore.Transfer.Following;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

internal enum ServerImportMode
{
    /// <summary>Copies a server whose writers have stopped.</summary>
    Once,

    Follow,

    /// <summary>Ends an import that has been following, whether its process still runs or not.</summary>
    Finish,
}

/// <summary>The command line of an import from a server.</summary>
/// <param name="Server">The source.</param>
/// <param name="Rules">The user's choices.</param>
/// <param name="Folder">The work folder.</param>
/// <param name="Mode">When the import ends.</param>
/// <param name="Timeout">See <see cref="FollowTarget.Timeout"/>.</param>
internal sealed record ServerImportOptions(
    RedisAddress Server, FollowRules Rules, string Folder, ServerImportMode Mode, TimeSpan Timeout)
{
    public bool Restarts { get; init; }

    /// <summary>Whether to ask before a new import overwrites keys.</summary>
    public bool Asks { get; init; }

    public string ShadowFolder => Path.Combine(Folder, "shadow");

    /// <summary>The mapping's fingerprint; null for a --finish that names no keys, and so means the import's.</summary>
    public string? NamedMapping =>
        Mode == ServerImportMode.Finish && Rules.Mapping is { Rules: [], Filter: { Buckets: [], Patterns: [] } }
            ? null
            : WorkFolder.Fingerprint(Rules.Mapping);

    public void DeleteShadow()
    {
        if (Directory.Exists(ShadowFolder)) Directory.Delete(ShadowFolder, recursive: true);
    }
}
