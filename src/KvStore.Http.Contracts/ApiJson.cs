using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Http.Contracts;

/// <summary>The JSON encoding of the HTTP API. Thread-safe.</summary>
internal static class ApiJson
{
    /// <summary>An item of a table can be nested more deeply than the default allows.</summary>
    public const int MaxDepth = 128;

    public static JsonSerializerOptions Options { get; } = Create(JavaScriptEncoder.UnsafeRelaxedJsonEscaping);

    /// <summary>Also escapes markup and all characters outside ASCII. Responses with stored data use it.</summary>
    public static JsonSerializerOptions Escaping => field ??= Create(JavaScriptEncoder.Default);

    /// <summary>Reads a response, and keeps its text.</summary>
    /// <exception cref="JsonException">The text is not JSON, a field has another type, or a required one is missing.</exception>
    public static T Read<T>(string json)
        where T : ApiResponse
    {
        ApiResponse response = JsonSerializer.Deserialize<T>(json, Options) ?? throw new JsonException("The body is null.");
        return (T)(response with { ReceivedJson = json });
    }

    /// <summary>Returns the name of a property's field.</summary>
    public static string NameOf(string property) => JsonNamingPolicy.SnakeCaseLower.ConvertName(property);

    private static JsonSerializerOptions Create(JavaScriptEncoder encoder)
    {
        var reflection = new DefaultJsonTypeInfoResolver { Modifiers = { KeyVersion.OmitAddedOfStrongKeys } };
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            MaxDepth = MaxDepth,
            Encoder = encoder,
            TypeInfoResolver = JsonTypeInfoResolver.Combine(StatusJsonContext.Default, reflection),
        };

        // ASP.NET Core modifies options that are still mutable, which throws if another request is using them.
        options.MakeReadOnly();
        return options;
    }
}
