using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace KvStore.Http.Api;

/// <summary>
/// Decodes a query parameter as bytes: <c>%FF</c> is the byte FF, whether or not it is valid UTF-8. ASP.NET decodes parameters to
/// strings, and leaves invalid UTF-8 encoded.
/// </summary>
internal static class QueryBytes
{
    /// <summary>Returns the parameter's first occurrence, or null if there is none.</summary>
    public static byte[]? Find(QueryString query, string name)
    {
        foreach (var parameter in new QueryStringEnumerable(query.Value))
        {
            if (!parameter.DecodeName().Span.Equals(name, StringComparison.OrdinalIgnoreCase)) continue;
            var written = Encoding.UTF8.GetBytes(parameter.EncodedValue.ToString());
            return WebUtility.UrlDecodeToBytes(written, 0, written.Length);
        }
        return null;
    }
}
