using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server;

/// <summary>The headers with which a browser lets a page of an allowed origin send requests and read their replies.</summary>
internal static class CorsHeaders
{
    /// <summary>Adds them, and returns whether the request is a preflight, whose reply is then complete.</summary>
    public static bool Add(HttpContext context)
    {
        var asked = context.Request.Headers;
        var headers = context.Response.Headers;
        headers.AccessControlAllowOrigin = asked.Origin;
        headers.Append("Vary", "Origin");
        // The SDKs correct their clocks by Date. The checksum stays hidden: it covers compressed bytes, which a page never sees.
        headers.AccessControlExposeHeaders = "x-amzn-RequestId, Date";
        if (!HttpMethods.IsOptions(context.Request.Method)) return false;
        headers.AccessControlAllowMethods = "GET, POST";
        // Each SDK has its own headers, and a wildcard would not cover Authorization.
        if (!asked.AccessControlRequestHeaders.ToString().AsSpan().ContainsAnyExceptInRange(' ', '~'))
            headers.AccessControlAllowHeaders = asked.AccessControlRequestHeaders;
        headers.AccessControlMaxAge = "600";
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return true;
    }
}
