using System.Buffers.Text;
using System.Globalization;
using System.Text;
using KvStore.Core.StrongCalls;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace KvStore.Http.Api;

/// <summary>
/// Parses <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110, 13.1) on writes. An ETag is a key's causal context, or a strong
/// key's version. A condition that cannot be enforced is refused, because the client relies on it.
/// </summary>
internal static class Preconditions
{
    public static string TagOf(Versions found) => found.Version is { } version
        ? version.ToString(CultureInfo.InvariantCulture)
        : Base64Url.EncodeToString(found.Context.Span);

    /// <summary>Returns the write's options with the conditions from its headers added.</summary>
    public static Outcome<VersionOptions> Read(IHeaderDictionary headers, VersionOptions options)
    {
        var match = headers.IfMatch;
        var none = headers.IfNoneMatch;
        if (match.Count == 0 && none.Count == 0) return options;
        if (match.Count > 0 && none.Count > 0)
            return Problem.Wrong("If-Match and If-None-Match cannot be used together. Nothing was changed.");
        if (none.Count > 0)
        {
            if (none.ToString().Trim() != "*")
                return Problem.Wrong("If-None-Match of a write must be *: only if there is no value. Nothing was changed.");
            return options.Bucket.IsStrong
                ? options with { Expected = new StrongExpectation.IsAbsent() }
                : options with { IsConditional = true };
        }
        if (!EntityTagHeaderValue.TryParseStrictList(match, out var tags) || tags is not [{ IsWeak: false } tag]
            || tag.Tag == "*")
            return Problem.Wrong(
                "If-Match of a write must be the ETag of the response that you read, with its quotes. Nothing was changed.");
        return OfTag(tag.Tag.AsSpan().Trim('"').ToString(), options);
    }

    private static Outcome<VersionOptions> OfTag(string tag, VersionOptions options)
    {
        if (options.Bucket.IsStrong && ulong.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out var version))
            return options with { Expected = new StrongExpectation.HasVersion(version) };
        if (!options.Bucket.IsStrong && tag.Length > 0 && Base64Url.IsValid(tag))
            return options with { Context = Base64Url.DecodeFromUtf8(Encoding.ASCII.GetBytes(tag)), IsConditional = true };
        return new Problem(
            "MISMATCH", "the ETag in If-Match is not from a response for this key; nothing was changed, read the key again");
    }
}
