using System.Net;
using System.Text;
using KvStore.Ports.Keys;

namespace KvStore.Http.Api;

/// <summary>
/// Decodes the tail of a URL path as bytes, including slashes: <c>%FF</c> is the byte FF, and a plus stays a plus. ASP.NET
/// decodes a path to a string, and leaves <c>%2F</c> and invalid UTF-8 encoded.
/// </summary>
internal static class PathBytes
{
    /// <summary>Returns the rest of the path; empty if there is none.</summary>
    /// <param name="target">The raw request target.</param>
    /// <param name="segments">The number of leading segments to skip.</param>
    public static Outcome<byte[]> After(string target, int segments)
    {
        // The target may be an absolute URL.
        var scheme = target.StartsWith('/') ? -1 : target.IndexOf("://", StringComparison.Ordinal);
        var from = scheme < 0 ? 0 : target.IndexOf('/', scheme + 3);
        var path = from < 0 ? "" : target[from..].Split('?', '#')[0];
        if (path.Split('/').Any(segment => segment.Replace("%2e", ".", StringComparison.OrdinalIgnoreCase) is "." or ".."))
        {
            return Problem.Wrong("a path cannot have . or .. between slashes, because many clients remove them. "
                + "Nothing was done. Give the key as ?key=TEXT or ?hex=DIGITS");
        }
        var parts = path.Split('/', segments + 2);
        if (parts.Length < segments + 2) return Array.Empty<byte>();
        var written = Encoding.UTF8.GetBytes(parts[^1].Replace("+", "%2B", StringComparison.Ordinal));
        return WebUtility.UrlDecodeToBytes(written, 0, written.Length) ?? [];
    }
}
