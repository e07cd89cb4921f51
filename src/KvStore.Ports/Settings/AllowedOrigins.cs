using KvStore.Node.Settings;

namespace KvStore.Ports.Settings;

/// <summary>The origins of the web pages that may use a port. Only an origin's port can be a wildcard. Immutable.</summary>
internal sealed class AllowedOrigins
{
    public static readonly AllowedOrigins None = new([]);

    private readonly List<(Uri Origin, bool HasAnyPort)> _allowed;

    private AllowedOrigins(List<(Uri, bool)> allowed) => _allowed = allowed;

    public static AllowedOrigins Read(SettingsReader reader, string path)
    {
        var allowed = new List<(Uri, bool)>();
        foreach (var text in reader.Texts(path))
        {
            var hasAnyPort = text.EndsWith(":*", StringComparison.Ordinal);
            if (Parse(hasAnyPort ? $"{text[..^1]}1" : text) is { } origin) allowed.Add((origin, hasAnyPort));
            else
                reader.Mistake(path, $"'{text}' is not an origin such as https://app.example.com or http://localhost:4200. "
                    + "Name each host, and leave out the path. Only the port can be *");
        }
        return allowed.Count == 0 ? None : new AllowedOrigins(allowed);
    }

    /// <summary>Returns whether the value of an Origin header is allowed.</summary>
    public bool Contains(string header)
    {
        if (_allowed.Count == 0 || !System.Text.Ascii.IsValid(header) || Parse(header) is not { } given) return false;
        foreach (var (origin, hasAnyPort) in _allowed)
        {
            if (origin.Scheme == given.Scheme && origin.IdnHost == given.Host.Trim('[', ']')
                && (hasAnyPort || origin.Port == given.Port))
                return true;
        }
        return false;
    }

    private static Uri? Parse(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && uri is { IsFile: false, Host.Length: > 0, UserInfo: "", PathAndQuery: "/", Fragment: "" }
            ? uri
            : null;
}
