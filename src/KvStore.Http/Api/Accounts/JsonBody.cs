using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Http.Contracts;
using KvStore.Ports.Keys;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Accounts;

/// <summary>
/// Reads the JSON object in a request's body, whatever its content type. An empty body is an empty object.
/// <para>Invariant: an error never quotes the request, which may contain a password.</para>
/// </summary>
internal static class JsonBody
{
    /// <summary>Large enough for an account with the most and the longest patterns.</summary>
    public const int MaxBytes = 512 * 1024;

    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = ApiJson.Options.PropertyNamingPolicy,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    /// <param name="request">The request.</param>
    /// <param name="fields">Describes the valid fields, for the error message.</param>
    /// <param name="maxBytes">The size limit of the body.</param>
    public static async Task<Outcome<T>> Read<T>(HttpRequest request, string fields, int maxBytes = MaxBytes)
        where T : new()
    {
        var body = new byte[Math.Min(request.ContentLength ?? maxBytes, maxBytes) + 1];
        var length = await request.Body.ReadAtLeastAsync(
            body, body.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (length > maxBytes)
            return new Problem(ValueBody.TooLarge, $"The body has more than {maxBytes} bytes. Nothing was changed. Send less.");
        try
        {
            return length == 0 ? new T() : JsonSerializer.Deserialize<T>(body.AsSpan(0, length), Options) ?? new T();
        }
        catch (JsonException)
        {
            return Problem.Wrong($"The body is not valid. Nothing was changed. Send a JSON object with these fields: {fields}.");
        }
    }
}
