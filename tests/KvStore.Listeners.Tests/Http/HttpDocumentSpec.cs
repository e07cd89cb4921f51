using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Checks that docs/reference/http-api.md lists every route of the HTTP listener.</summary>
public sealed partial class HttpDocumentSpec
{
    private const string AnyBucket = "[/buckets/{bucket}]";

    [Fact]
    public void The_manual_lists_every_request_that_a_node_takes()
    {
        using var api = new ApiRoutes();
        Assert.Equal(api.Requests.Order(StringComparer.Ordinal), Listed().Order(StringComparer.Ordinal));
    }

    /// <summary>Returns the requests in the manual, such as "GET /v1/keys/{key}".</summary>
    public static IEnumerable<string> Listed() =>
        from line in File.ReadLines(Document())
        where line.StartsWith("| `", StringComparison.Ordinal)
        from request in Request().Matches(line.Split('|')[1])
        from form in request.Groups[1].Value.Split(AnyBucket) is [var start, var end]
            ? [start + end, start + AnyBucket[1..^1] + end]
            : new[] { request.Groups[1].Value }
        select form;

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "reference", "http-api.md");

    [GeneratedRegex("`([A-Z]+ /[^`]*)`")]
    private static partial Regex Request();
}
