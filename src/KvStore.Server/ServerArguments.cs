namespace KvStore.Server;

/// <summary>The command line of a node.</summary>
/// <param name="ConfigFile">The HOCON file; null if all settings come from other sources.</param>
/// <param name="Init">Whether the cluster is new, so that an empty data directory is expected.</param>
/// <param name="Given">PATH=VALUE settings, which override the file and the environment.</param>
internal sealed record ServerArguments(string? ConfigFile, bool Init, IReadOnlyList<string> Given)
{
    /// <summary>Whether to show the stopped node's ring, and the effect of removing lost nodes, instead of starting.</summary>
    public bool Recover { get; init; }

    /// <summary>The IDs of permanently lost nodes.</summary>
    public IReadOnlyList<string> Lost { get; init; } = [];

    /// <summary>Whether the operator has confirmed continuing without the lost nodes.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Whether strong data may continue without its latest writes.</summary>
    public bool AcceptsRisk { get; init; }

    /// <summary>Whether the node runs as a <see cref="DetachedNode"/>.</summary>
    public bool IsDetached { get; init; }

    public const string Usage = """
        usage: KvStore.Server [--config FILE] [--set PATH=VALUE]... [--init]    runs one node in the foreground
          --config FILE      the settings file. hocon/reference.conf has all settings
          --set PATH=VALUE   a setting. It overrides the file and the environment: --set kv-store.quorum.r=1
          --init             only at the first start of a new cluster: the empty data directory is correct
          --detached         used by kv up on Windows and macOS
          --recover [--lost ID]... [--accept-risk] [--confirmed]    used by kv recover. It does not start a node
        """;

    /// <summary>Parses the arguments. Returns null if they are invalid.</summary>
    public static ServerArguments? Parse(IReadOnlyList<string> args)
    {
        var file = (string?)null;
        var init = false;
        var given = new List<string>();
        var lost = new List<string>();
        var recover = false;
        var confirmed = false;
        var risk = false;
        var detached = false;
        // --config=FILE is --config FILE.
        args = [.. args.SelectMany(arg =>
            arg.StartsWith("--config=", StringComparison.Ordinal) || arg.StartsWith("--set=", StringComparison.Ordinal)
                ? arg.Split('=', 2)
                : [arg])];
        for (var i = 0; i < args.Count; i++)
        {
            var value = i + 1 < args.Count ? args[i + 1] : "";
            switch (args[i])
            {
                case "--init" when !init:
                    init = true;
                    break;
                case "--config" when file is null && value.Length > 0:
                    file = value;
                    i++;
                    break;
                case "--set" when value.Length > 0:
                    given.Add(value);
                    i++;
                    break;
                case "--recover" when !recover:
                    recover = true;
                    break;
                case "--lost" when value.Length > 0:
                    lost.Add(value);
                    i++;
                    break;
                case "--confirmed" when !confirmed:
                    confirmed = true;
                    break;
                case "--accept-risk" when !risk:
                    risk = true;
                    break;
                case "--detached" when !detached:
                    detached = true;
                    break;
                default:
                    return null;
            }
        }
        if (recover ? detached : lost.Count > 0 || confirmed || risk) return null;
        return new ServerArguments(file, init, given)
        {
            Recover = recover, Lost = lost, IsConfirmed = confirmed, AcceptsRisk = risk, IsDetached = detached,
        };
    }
}
