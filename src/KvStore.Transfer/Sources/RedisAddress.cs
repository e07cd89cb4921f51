using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transfer.Sources;

/// <summary>A Redis or Valkey server, and the credentials for it. Its text never includes them.</summary>
internal sealed record RedisAddress(string Host, int Port)
{
    private const int UsualPort = 6379;

    /// <summary>The name that the server's certificate must have; null without TLS.</summary>
    public string? TlsName { get; init; }

    /// <summary>The certificate authorities to trust, or null for those of the system.</summary>
    public X509Certificate2Collection? Authorities { get; init; }

    public X509Certificate2? ClientCertificate { get; init; }

    public string? User { get; init; }

    public string? Password { get; init; }

    /// <summary>The only database to use, or null for all.</summary>
    public int? Database { get; init; }

    /// <summary>Whether a text is meant as the URL of a server, even if it is malformed.</summary>
    public static bool IsUrl(string text) =>
        text.Split("://") is [var scheme, _, ..] && scheme.ToUpperInvariant() is "REDIS" or "REDISS" or "VALKEY" or "VALKEYS";

    /// <summary>Parses <c>redis[s]://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]</c>, as redis-cli does.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out RedisAddress? address)
    {
        address = null;
        if (!IsUrl(text) || !Uri.TryCreate(text, UriKind.Absolute, out var url)) return false;
        if (url is not { IdnHost.Length: > 0, Port: not 0, Query: "", Fragment: "" }) return false;
        var path = url.AbsolutePath.Trim('/');
        var isNumber = int.TryParse(path, NumberStyles.None, CultureInfo.InvariantCulture, out var database);
        if (path.Length > 0 && !isNumber) return false;
        var (user, password) = url.UserInfo.Split(':', count: 2) switch
        {
            [var name, var secret] => (name, secret),
            var secret => ("", secret[0]),
        };
        address = new RedisAddress(url.IdnHost, url.Port > 0 ? url.Port : UsualPort)
        {
            TlsName = url.Scheme is "rediss" or "valkeys" ? url.IdnHost : null,
            User = user.Length > 0 ? Uri.UnescapeDataString(user) : null,
            Password = password.Length > 0 ? Uri.UnescapeDataString(password) : null,
            Database = isNumber ? database : null,
        };
        return true;
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
