using System.Net.Http.Headers;
using System.Text;

namespace KvStore.Ports.Web;

/// <summary>The credentials of Basic authentication (RFC 7617), which browsers, curl and Prometheus support.</summary>
internal sealed class BasicCredentials(string user, ReadOnlyMemory<byte> password)
{
    public const string Challenge = "Basic realm=\"KvStore\", charset=\"UTF-8\"";

    public string User => user;

    public ReadOnlyMemory<byte> Password => password;

    /// <summary>Parses an Authorization header. Returns null if it is missing, malformed or of another scheme.</summary>
    public static BasicCredentials? Parse(string? header)
    {
        if (!AuthenticationHeaderValue.TryParse(header, out var given)
            || !given.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[given.Parameter?.Length ?? 0];
        if (!Convert.TryFromBase64String(given.Parameter ?? "", bytes, out var length)) return null;
        var colon = bytes.AsSpan(0, length).IndexOf((byte)':');
        return colon < 0 ? null : new(Encoding.UTF8.GetString(bytes, 0, colon), bytes.AsMemory((colon + 1)..length));
    }

    public AuthenticationHeaderValue ToHeader() =>
        new("Basic", Convert.ToBase64String([.. Encoding.UTF8.GetBytes(user), (byte)':', .. password.Span]));
}
