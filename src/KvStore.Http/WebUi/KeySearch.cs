using System.Globalization;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;
using KvStore.Http.WebUi.Responses;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.WebUi;

/// <summary>
/// Searches a bucket for keys that match a pattern and that the account may read. Returns some of them in hexadecimal, with a
/// cursor. One request searches for at most a second.
/// </summary>
internal static class KeySearch
{
    private const int Enough = 50, MaxPattern = 256;
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1);

    public static async Task<IResult> Find(KeySpaces spaces, HttpRequest request)
    {
        var pattern = QueryBytes.Find(request.QueryString, "match") ?? [];
        if (pattern.Length > MaxPattern) return Wrong($"A pattern has at most {MaxPattern} bytes.");
        if (!BucketName.TryCreate(request.Query["bucket"].ToString(), out var bucket, out var wrong)) return Wrong(wrong);
        var access = RequestAccess.Of(request);
        if (access.Use(bucket) is { } denied) return ValueResponses.Of(denied);
        if (!ulong.TryParse(request.Query["from"], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
            || from > ScanPosition.MaxValue)
            return Wrong("The parameter from must be 0, or the 'next' value of the previous response.");

        var listing = new KeyListing(spaces);
        var keys = new List<Key>();
        var began = spaces.Gateway.Time.GetTimestamp();
        var isFiltered = pattern.Length > 0 || !access.Login.Rights.Keys.IsAll;
        ScanPosition? next = new ScanPosition(from);
        while (next is { } position && keys.Count < Enough && spaces.Gateway.Time.GetElapsedTime(began) < Longest)
        {
            var listed = await listing.Page(
                bucket, position, isFiltered ? 10 * Enough : Enough, request.HttpContext.RequestAborted);
            if (!listed.TryGet(out var page, out var problem)) return ValueResponses.Of(problem);
            keys.AddRange(page.Keys.Where(key => pattern.Length == 0 || GlobPattern.Matches(pattern, key.Span))
                .Where(key => access.Login.Rights.Allows(Access.ToKey(Role.Read, bucket, key.Span))));
            next = page.Next;
        }
        // A page of a large bucket has more keys than a browser should show.
        if (keys.Count > 10 * Enough && spaces.Bucket(bucket).TryGet(out var rules, out _))
        {
            var end = ScanPosition.Of(rules.TokenOf(keys[10 * Enough]));
            keys.RemoveAll(key => ScanPosition.Of(rules.TokenOf(key)) >= end);
            next = end;
        }
        return WebUiResponses.Of(new KeySearchResponse(
            Keys: keys.ConvertAll(key => Convert.ToHexStringLower(key.Span)),
            Next: next?.ToString(),
            Searched: (double)(next?.Value ?? ScanPosition.MaxValue) / ScanPosition.MaxValue));
    }

    private static IResult Wrong(string why) =>
        ApiResults.Refused(StatusCodes.Status400BadRequest, $"{why} Nothing was done.");
}
