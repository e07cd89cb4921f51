using System.CommandLine;
using KvStore.Cli.LocalCluster;

namespace KvStore.Cli.Nodes;

/// <summary>The options shared by all commands that contact a cluster: --node, --data and --json.</summary>
internal sealed class ClusterOptions
{
    private const string NodeVariable = "KV_NODE";
    private const string WithoutCredentials = "must not include a user or a password. Set KV_USER and KV_PASSWORD instead.";

    private readonly Option<string?> _node = new("--node")
    {
        Description = $"HOST:PORT of a node's HTTP port, or https://HOST:PORT (default: {NodeVariable}, or the local cluster)",
    };

    private readonly Option<string?> _data = DataOption.Create();
    private readonly Option<bool> _json = new("--json") { Description = "print JSON" };

    public ClusterOptions() => _node.Validators.Add(result =>
    {
        if (result.GetValueOrDefault<string?>() is not { } text) return;
        if (HasCredentials(text)) result.AddError($"--node {WithoutCredentials}");
        else if (PlaceOf(text) is null)
            result.AddError($"--node must be HOST:PORT, with the HTTP port of a node; '{text}' is not.");
    });

    /// <summary>An error message must not repeat such an address.</summary>
    public static bool HasCredentials(string address) => address.Contains('@', StringComparison.Ordinal);

    public void AddTo(Command command)
    {
        command.Add(_node);
        command.Add(_data);
        command.Add(_json);
    }

    public bool WantsJson(ParseResult parsed) => parsed.GetValue(_json);

    public VerbContext Open(ParseResult parsed, CancellationToken cancelled)
    {
        var data = parsed.GetValue(_data);
        // --data asks for a local cluster, which the environment must not override.
        var named = parsed.GetValue(_node) ?? (data is null ? NodeOfEnvironment() : null);
        var directory = ClusterDirectory.At(data);
        var cluster = named is null
            ? ClusterAccess.Local(directory)
            : ClusterAccess.Named(PlaceOf(named)!, IsTls(named), directory);
        return new VerbContext(cluster, parsed, parsed.GetValue(_json), cancelled);
    }

    private static string? NodeOfEnvironment()
    {
        var text = Environment.GetEnvironmentVariable(NodeVariable);
        if (string.IsNullOrEmpty(text)) return null;
        if (HasCredentials(text))
            throw new CliException(ExitCode.Usage, $"{NodeVariable} {WithoutCredentials} Nothing was done.");
        if (PlaceOf(text) is not null) return text;
        throw new CliException(
            ExitCode.Usage,
            $"{NodeVariable} must be HOST:PORT or https://HOST:PORT, with the HTTP port of a node, and '{text}' is neither; "
            + "nothing was done. Correct it, or unset it.");
    }

    private static bool IsTls(string text) => text.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Extracts HOST:PORT from a plain, http or https address. Returns null if the address is invalid.</summary>
    private static string? PlaceOf(string text)
    {
        var address = text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}";
        return Uri.TryCreate(address, UriKind.Absolute, out var uri)
            && uri is { Scheme: "http" or "https", Host.Length: > 0, AbsolutePath: "/", Port: > 0 }
            && (text.EndsWith($":{uri.Port}", StringComparison.Ordinal)
                || text.EndsWith($":{uri.Port}/", StringComparison.Ordinal))
            ? uri.Authority.Contains(':', StringComparison.Ordinal) ? uri.Authority : $"{uri.Authority}:{uri.Port}"
            : null;
    }
}

/// <summary>The context of one command invocation: the cluster, the parsed arguments and the output format.</summary>
internal sealed record VerbContext(ClusterAccess Cluster, ParseResult Parsed, bool WantsJson, CancellationToken Cancelled);
