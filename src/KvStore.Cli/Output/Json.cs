using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Http.Contracts;

namespace KvStore.Cli.Output;

/// <summary>Writes one JSON value per line.</summary>
internal static class Json
{
    public static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void Write(object value) => Write(Console.Out, value);

    public static void Write(TextWriter output, object value) => output.WriteLine(JsonSerializer.Serialize(value, Readable));

    /// <summary>Returns the <c>outcome</c> of a command that has run to its end.</summary>
    public static string OutcomeOf(bool isComplete) => isComplete ? "done" : "incomplete";

    /// <summary>Returns a response as its node has written it, whatever the node's release.</summary>
    [return: NotNullIfNotNull(nameof(response))]
    public static JsonNode? AsReceived(ApiResponse? response) => response is null ? null : JsonNode.Parse(response.ReceivedJson!);

    /// <summary>Returns a part of a response with the API's field names.</summary>
    public static JsonElement AsInApi<T>(T part) => JsonSerializer.SerializeToElement(part, ApiJson.Options);
}
