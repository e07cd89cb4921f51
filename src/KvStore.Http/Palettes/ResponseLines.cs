using System.Text.Json;
using Akka.Actor;
using KvStore.Http.Api;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;
using Petabridge.Cmd;

namespace KvStore.Http.Palettes;

/// <summary>
/// Formats an HTTP response for the console: one line per field, and lists as tables. A node's output is thus defined once, and
/// both interfaces show all of it.
/// </summary>
internal static class ResponseLines
{
    private const int MaxValueChars = 16 * 1024;

    /// <param name="except">A field that is left out.</param>
    /// <param name="last">A line after the others; empty for none.</param>
    public static List<CommandResponse> Of(IResult answer, string except = "", string last = "")
    {
        var value = ((IValueHttpResult)answer).Value;
        var body = JsonSerializer.SerializeToElement(value, ApiJson.Options);
        if (answer is IStatusCodeHttpResult { StatusCode: { } status } && status >= StatusCodes.Status400BadRequest)
        {
            var message = AnyError.In(body.GetRawText()).Message ?? body.ToString();
            return [ConsoleAccounts.Error(message, isUnknown: status >= StatusCodes.Status500InternalServerError)];
        }

        // A completed ring change has a message only if members have not confirmed the change.
        if (value is ChangeResponse { Outcome: DoneResponse.Done, Message.Length: > 0 } unconfirmed)
            return [ConsoleAccounts.Error(unconfirmed.Message, isUnknown: true)];
        var lines = Lines(body, except).Select(line => new CommandResponse(line, final: false));
        return [.. lines, last.Length > 0 ? new CommandResponse(last) : CommandResponse.Empty];
    }

    /// <summary>Returns a line for each value of a key. A long value is cut, because a response has a size limit.</summary>
    public static List<CommandResponse> OfValues(string[] values) => values.Length == 0
        ? [new ErroredCommandResponse("The key has no value.")]
        :
        [
            .. values.Select(value => new CommandResponse(
                OneLine(value.Length <= MaxValueChars ? value : $"{value[..MaxValueChars]}... ({value.Length} characters)"),
                final: false)),
            CommandResponse.Empty,
        ];

    /// <summary>Returns the error for a request to which the node's actors did not reply.</summary>
    public static List<CommandResponse> OfFailure(Exception problem, bool isRead) =>
        [ConsoleAccounts.Error(
            problem is AskTimeoutException
                ? TimeoutMiddleware.Words(isRead)
                : $"{problem.Message} {TimeoutMiddleware.Words(isRead)}",
            isUnknown: !isRead)];

    private static IEnumerable<string> Lines(JsonElement body, string except)
    {
        var shown = body
            .EnumerateObject()
            .Where(field => field.Name is not "schema" && field.Name != except && field.Value.ValueKind != JsonValueKind.Null)
            .ToList();
        var fields = shown.Where(field => !IsTable(field.Value)).ToList();
        var width = fields.Select(field => field.Name.Length).DefaultIfEmpty().Max();
        foreach (var field in fields) yield return $"{TitleOf(field.Name).PadRight(width)}  {FieldOf(field.Value)}".TrimEnd();
        foreach (var field in shown.Where(field => IsTable(field.Value)))
        {
            yield return $"{TitleOf(field.Name)}:";
            foreach (var line in TableOf([.. field.Value.EnumerateArray()])) yield return $"  {line}";
        }
    }

    private static IEnumerable<string> TableOf(IReadOnlyList<JsonElement> rows)
    {
        var columns = rows[0].EnumerateObject().Select(field => field.Name).ToList();
        var table = rows.Select(row => columns.Select(column => Cell(row.GetProperty(column))).ToList())
            .Prepend([.. columns.Select(TitleOf)]).ToList();
        var widths = columns.Select((_, column) => table.Max(row => row[column].Length)).ToList();
        return table.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    /// <summary>Formats a field. An empty list is shown explicitly, as "none".</summary>
    private static string FieldOf(JsonElement value) =>
        value is { ValueKind: JsonValueKind.Array } && value.GetArrayLength() == 0 ? "none" : Cell(value);

    private static string Cell(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => "",
        JsonValueKind.True => "yes",
        JsonValueKind.False => "no",
        JsonValueKind.Array => string.Join(IsTable(value) ? "; " : " ", value.EnumerateArray().Select(Cell)),
        JsonValueKind.Object => string.Join(", ", value.EnumerateObject().Where(field => !IsEmpty(field.Value))
            .Select(field => $"{TitleOf(field.Name)} {Cell(field.Value)}")),
        _ => OneLine(value.ToString()),
    };

    private static string TitleOf(string field) => field.Replace('_', ' ');

    private static bool IsTable(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array && value.GetArrayLength() > 0 && value[0].ValueKind == JsonValueKind.Object;

    private static bool IsEmpty(JsonElement value) =>
        value.ValueKind == JsonValueKind.Null || (value.ValueKind == JsonValueKind.Array && value.GetArrayLength() == 0)
        || (value.ValueKind == JsonValueKind.String && value.GetString()!.Length == 0);

    /// <summary>Escapes control characters, so that a terminal does not interpret the content of a key or value.</summary>
    public static string OneLine(string text) =>
        text.Any(char.IsControl)
            ? string.Concat(text.Select(letter => char.IsControl(letter) ? $"\\x{(int)letter:x2}" : $"{letter}"))
            : text;
}
