using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace KvStore.Listeners.Http;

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

    private static readonly JsonDocumentOptions OneLevel = new() { MaxDepth = 1 };

    public static async Task Read(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var mayHaveBody = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false;
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        var route = context.GetEndpoint()?.Metadata;
        var takesParameters = route?.GetMetadata<RouteRule>() is not null && route.GetMetadata<RawBodyMetadata>() is null;
        if (mayHaveBody && !isRead && takesParameters && await Merge(request) is var (status, problem))
            await Refuse(context, status, problem);
        else await next(context);
    }

    /// <summary>Adds the body's parameters to the query. Returns why that is not possible, or null.</summary>
    private static async Task<(int Status, string Problem)?> Merge(HttpRequest request)
    {
        if (await Text(request) is not { } text)
            return (StatusCodes.Status413PayloadTooLarge, $"The body has more than {MaxBytes} bytes.");
        if (string.IsNullOrWhiteSpace(text)) return null;
        var type = (request.ContentType ?? "").Split(';')[0].Trim().ToLowerInvariant();
        if (type is not (Form or Json))
            return (StatusCodes.Status415UnsupportedMediaType, $"The body's Content-Type is neither {Json} nor {Form}.");
        if (!TryParse(type, text, out var found))
            return (StatusCodes.Status400BadRequest, "The body is not a JSON object of strings, numbers and booleans.");
        foreach (var (name, value) in request.Query) found[name] = StringValues.Concat(value, found.GetValueOrDefault(name));
        request.Query = new QueryCollection(found);
        return null;
    }

    /// <summary>Returns the body as text, or null if it is too long.</summary>
    private static async Task<string?> Text(HttpRequest request)
    {
        if (request.ContentLength > MaxBytes) return null;
        var body = new byte[MaxBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(
            body, body.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        return length > MaxBytes ? null : Encoding.UTF8.GetString(body, 0, length);
    }

    private static bool TryParse(string type, string text, out Dictionary<string, StringValues> found)
    {
        found = new Dictionary<string, StringValues>(StringComparer.OrdinalIgnoreCase);
        if (type == Form)
        {
            foreach (var (name, value) in QueryHelpers.ParseQuery(text)) found[name] = value;
            return true;
        }
        try
        {
            using var json = JsonDocument.Parse(text, OneLevel);
            // Some clients send null for an empty body.
            if (json.RootElement.ValueKind != JsonValueKind.Object) return json.RootElement.ValueKind == JsonValueKind.Null;
            foreach (var property in json.RootElement.EnumerateObject())
                if (property.Value.ValueKind != JsonValueKind.Null) found[property.Name] = property.Value.ToString();
            return true;
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            // A lone surrogate such as "\ud800" throws InvalidOperationException, but only when it is converted to a string.
            return false;
        }
    }

    private static Task Refuse(HttpContext context, int status, string what)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(new
        {
            schema = 1,
            outcome = "refused",
            message = $"{what} Nothing was changed. Put the parameters into the URL, as ?name=value.",
            epoch = "",
        });
    }
}
