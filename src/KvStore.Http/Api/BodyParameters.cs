using System.Globalization;
using System.Text;
using System.Text.Json;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Http.Api;

/// <summary>
/// Middleware that merges parameters from a request body, as sent by <c>curl -d n=2</c>, into the query parameters. Ignoring them
/// would create a bucket with the wrong N, which cannot be changed later. Forms and JSON objects are parsed, and other content
/// types are refused. Bodies that are values (<see cref="RawBodyMetadata"/>) are left alone.
/// <para>Invariant: a body is limited to <see cref="MaxBytes"/>, and JSON to a depth of one.</para>
/// </summary>
internal static class BodyParameters
{
    public const int MaxBytes = 64 * 1024;

    private const string Form = "application/x-www-form-urlencoded", Json = "application/json";

    private static readonly JsonDocumentOptions OneLevel = new() { MaxDepth = 1, AllowDuplicateProperties = false };

    public static async Task Read(HttpContext context, RequestDelegate next)
    {
        var mayHaveBody = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false;
        var route = context.GetEndpoint()?.Metadata;
        var takesParameters = route?.GetMetadata<RouteRule>() is { Role: not null }
            && route.GetMetadata<RawBodyMetadata>() is null;
        if (mayHaveBody && takesParameters && await Merge(context.Request) is var (status, problem))
            await Refuse(context, status, problem);
        else await next(context);
    }

    /// <summary>Returns the names whose value in a JSON body was null. They count as absent, but must be parameters.</summary>
    public static IEnumerable<string> NullNamesOf(HttpContext context) => context.Features.Get<NullNames>()?.Names ?? [];

    /// <summary>Appends the body's parameters to the query string. Returns why that is not possible, or null.</summary>
    /// <remarks>Setting the parsed query instead would change the bytes of a key that is not UTF-8.</remarks>
    private static async Task<(int Status, string Problem)?> Merge(HttpRequest request)
    {
        if (await BytesOf(request) is not { } body)
            return (StatusCodes.Status413PayloadTooLarge, $"The body has more than {MaxBytes} bytes.");
        if (Ascii.Trim(body.Span).GetOffsetAndLength(body.Length).Length == 0) return null;
        if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
            return (StatusCodes.Status400BadRequest, "A read has no body.");
        var type = (request.ContentType ?? "").Split(';')[0].Trim().ToLowerInvariant();
        if (type is not (Form or Json))
            return (StatusCodes.Status415UnsupportedMediaType, $"The body's Content-Type is neither {Json} nor {Form}.");
        var found = type == Form ? QueryOfForm(body.Span) : QueryOfJson(body, request.HttpContext);
        if (found is null)
            return (StatusCodes.Status400BadRequest, "The body is not a JSON object of distinct strings, numbers and booleans.");
        request.QueryString += found.Value;
        return null;
    }

    /// <summary>Returns the body, or null if it is too long.</summary>
    private static async Task<ReadOnlyMemory<byte>?> BytesOf(HttpRequest request)
    {
        if (request.ContentLength > MaxBytes) return null;
        var body = new byte[MaxBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(
            body, body.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (length > MaxBytes) return null;
        return body.AsMemory(0, length);
    }

    /// <summary>A form is a query string, except that curl does not encode its bytes.</summary>
    private static QueryString QueryOfForm(ReadOnlySpan<byte> form)
    {
        var query = new StringBuilder("?");
        foreach (var one in form)
        {
            if (char.IsBetween((char)one, '!', '~')) query.Append((char)one);
            else query.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
        }
        return new QueryString(query.ToString());
    }

    private static QueryString? QueryOfJson(ReadOnlyMemory<byte> body, HttpContext context)
    {
        try
        {
            using var json = JsonDocument.Parse(body, OneLevel);

            // Some clients send null for an empty body.
            if (json.RootElement.ValueKind == JsonValueKind.Null) return QueryString.Empty;
            var byIsNull = json.RootElement.EnumerateObject().ToLookup(field => field.Value.ValueKind == JsonValueKind.Null);
            context.Features.Set(new NullNames([.. byIsNull[true].Select(field => field.Name)]));
            return QueryString.Create(
                byIsNull[false].Select(field => KeyValuePair.Create(field.Name, (string?)field.Value.ToString())));
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            // A root that is no object throws InvalidOperationException. So does text that is not valid, such as "\ud800".
            return null;
        }
    }

    private static Task Refuse(HttpContext context, int status, string what)
    {
        context.Response.StatusCode = status;
        var message = $"{what} Nothing was changed. Put the parameters into the URL, as ?name=value.";
        return context.Response.WriteAsJsonAsync(ErrorResponse.Refused(message).WithEmptyEpoch(), ApiJson.Options);
    }

    private sealed record NullNames(string[] Names);
}
