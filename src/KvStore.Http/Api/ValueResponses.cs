using System.Globalization;
using System.Text.Json;
using KvStore.Core.Objects;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Ports.Keys;
using KvStore.Ports.Security;
using KvStore.Ports.Web;
using KvStore.Redis.Commands.Calls;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace KvStore.Http.Api;

/// <summary>
/// Builds HTTP responses for values. A single value is the raw body. Siblings return 300 with a list, as JSON or, if the client
/// accepts it, as <c>multipart/mixed</c>.
/// <para>Invariant: a browser never runs or renders stored data. It receives opaque bytes, which only same-origin pages can
/// load.</para>
/// </summary>
internal static class ValueResponses
{
    public const string Bytes = "application/octet-stream", Json = "application/json; charset=utf-8";

    /// <summary>The only conflict that a read can have.</summary>
    public static readonly ResponseShape WrongType = ResponseShape.Of<WrongTypeResponse>(StatusCodes.Status409Conflict);

    public static IResult Of(Versions found, HttpContext context)
    {
        var response = context.Response;
        Guard(response);
        var tag = SetTag(response, found);
        if (found.Values.Count == 0) return NotFound("there is no value under this key");
        if (found.Values is [var value]) return Results.Bytes(value, Bytes, enableRangeProcessing: true, entityTag: tag);

        response.StatusCode = StatusCodes.Status300MultipleChoices;
        response.Headers.Vary = HeaderNames.Accept;
        return context.Request.GetTypedHeaders().Accept.Any(type => type.Type == "multipart")
            ? Multipart(found.Values, tag)
            : Results.Bytes(JsonOf(found.Values), Json, entityTag: tag);
    }

    /// <summary>Sets the security headers of every response that contains stored data.</summary>
    public static void Guard(HttpResponse response)
    {
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.Headers.CacheControl = "no-cache"; // caches must revalidate
    }

    public static IResult NotFound(string words) => Answer(StatusCodes.Status404NotFound, "not found", words);

    /// <summary>Sets the ETag for the next write to use. A key that was never written has none.</summary>
    public static EntityTagHeaderValue? SetTag(HttpResponse response, Versions found)
    {
        if (Preconditions.TagOf(found) is not { Length: > 0 } tag) return null;
        response.Headers.ETag = $"\"{tag}\"";
        return new EntityTagHeaderValue($"\"{tag}\"");
    }

    /// <summary>
    /// Maps a problem code to a status. A request that was certainly not applied can be retried by any client; if the outcome is
    /// unknown, the client must decide.
    /// </summary>
    public static IResult Of(Problem problem) => problem.Code switch
    {
        "OOM" => Answer(StatusCodes.Status507InsufficientStorage, "refused", problem.Text),
        "BUSY" or "TRYAGAIN" => new Later(Answer(StatusCodes.Status503ServiceUnavailable, "refused", problem.Text)),
        "UNKNOWN" => Answer(StatusCodes.Status504GatewayTimeout, "unknown", problem.Text),
        Problem.NoPermission => AccessMiddleware.Denied(problem.Text),
        "MISMATCH" => Answer(StatusCodes.Status412PreconditionFailed, "refused", problem.Text),
        KeyUpdates.Unfit => Answer(StatusCodes.Status409Conflict, "refused", problem.Text),
        ObjectCalls.WrongType => ApiResults.Of(
            new WrongTypeResponse(
                "refused", $"{problem.Text} /v1/objects reads and deletes keys of any type.", problem.Type?.Name()),
            StatusCodes.Status409Conflict),
        ValueBody.TooLarge => Answer(StatusCodes.Status413PayloadTooLarge, "refused", problem.Text),
        _ => Answer(StatusCodes.Status400BadRequest, "refused", problem.Text),
    };

    private static IResult Answer(int status, string outcome, string words) =>
        ApiResults.Of(new ErrorResponse(outcome, $"{char.ToUpperInvariant(words[0])}{words[1..].TrimEnd('.')}."), status);

    private static byte[] JsonOf(IReadOnlyList<ReadOnlyMemory<byte>> values)
    {
        var message = $"The key has {values.Count} values, written at the same time. "
            + "Merge them, and PUT the result with this response's ETag as If-Match.";
        var body = new SiblingsResponse("siblings", message, [.. values.Select(value => new Base64Value(value))]);
        return JsonSerializer.SerializeToUtf8Bytes(body, ApiJson.Escaping);
    }

    /// <summary>Builds a multipart response. The boundary is random, so that no value can be crafted to contain it.</summary>
    private static IResult Multipart(IReadOnlyList<ReadOnlyMemory<byte>> values, EntityTagHeaderValue? tag)
    {
        var boundary = NewCredentials.Token(32);
        using var body = new MemoryStream();
        foreach (var value in values)
        {
            body.Write(Ascii($"--{boundary}\r\nContent-Type: {Bytes}\r\nContent-Length: {value.Length}\r\n\r\n"));
            body.Write(value.Span);
            body.Write("\r\n"u8);
        }
        body.Write(Ascii($"--{boundary}--\r\n"));
        return Results.Bytes(body.ToArray(), $"multipart/mixed; boundary={boundary}", entityTag: tag);
    }

    private static byte[] Ascii(FormattableString text) =>
        System.Text.Encoding.ASCII.GetBytes(text.ToString(CultureInfo.InvariantCulture));

    /// <summary>A response with a Retry-After header.</summary>
    private sealed class Later(IResult answer) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.Headers.RetryAfter = "1";
            return answer.ExecuteAsync(httpContext);
        }
    }
}
