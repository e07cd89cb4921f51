using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Protocol;

/// <summary>An error as it is sent to a client.</summary>
/// <param name="Type">The value of <c>__type</c>: a namespace, '#', and the name by which SDKs choose an exception.</param>
/// <param name="Message">It is omitted if it is empty.</param>
internal sealed record ErrorReply(string Type, string Message)
{
    public int Status { get; init; } = StatusCodes.Status400BadRequest;

    /// <summary>The item that failed a condition.</summary>
    public Item? Item { get; init; }

    /// <inheritdoc cref="TableError.Reasons"/>
    public IReadOnlyList<TableError?>? Reasons { get; init; }

    public string Name => Type[(Type.IndexOf('#', StringComparison.Ordinal) + 1)..];

    public static ErrorReply Of(TableError error) => new(error.QualifiedType, error.Message)
    {
        Item = error.Item,
        Reasons = error.Reasons,
        Status = error.Type == ErrorType.InternalServerError
            ? StatusCodes.Status500InternalServerError
            : StatusCodes.Status400BadRequest,
    };

    public void WriteMembers(Utf8JsonWriter json)
    {
        json.WriteString("__type"u8, Type);
        // DynamoDB capitalizes the member for these types only.
        var isCapitalized = Name is "SerializationException" or "AccessDeniedException" or "TransactionCanceledException"
            or "TransactionInProgressException" or "IdempotentParameterMismatchException";
        if (Message.Length > 0) json.WriteString(isCapitalized ? "Message"u8 : "message"u8, Message);
        json.WriteItem("Item"u8, Item);
        if (Reasons is null) return;
        json.WriteStartArray("CancellationReasons"u8);
        foreach (var reason in Reasons)
        {
            json.WriteStartObject();
            json.WriteString("Code"u8, reason?.Code ?? "None");
            if (reason is not null) json.WriteString("Message"u8, reason.Message);
            json.WriteItem("Item"u8, reason?.Item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}

/// <summary>Refuses a request with an error that only the port produces. Nothing has changed.</summary>
internal sealed class ProtocolException(ErrorReply error) : Exception(error.Message)
{
    public ErrorReply Error => error;
}
