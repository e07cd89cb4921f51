using System.Text.Encodings.Web;
using System.Text.Json;

namespace KvStore.Cli.Output;

/// <summary>Writes one JSON value per line, and reads properties of JSON responses.</summary>
internal static class Json
{
    public static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void Write(object value) => Write(Console.Out, value);

    public static void Write(TextWriter output, object value) => output.WriteLine(JsonSerializer.Serialize(value, Readable));

    /// <summary>Returns the <c>outcome</c> of a command that has run to its end.</summary>
    public static string OutcomeOf(bool isComplete) => isComplete ? "done" : "incomplete";

    /// <summary>Returns a property as display text, or an empty string if it is missing.</summary>
    public static string Text(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value.ValueKind switch
            {
                JsonValueKind.True => "yes",
                JsonValueKind.False => "no",
                JsonValueKind.Array => string.Join(' ', value.EnumerateArray()),
                _ => value.ToString(),
            }
            : "";

    public static int Number(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.TryGetInt32(out var number) ? number : 0;

    public static bool Is(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;

    public static IEnumerable<JsonElement> Items(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [];
}
