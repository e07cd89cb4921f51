using System.Text.Json;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Replies;

/// <summary>An error as it is sent to a client.</summary>
/// <param name="Type">The value of <c>__type</c>: a namespace, '#', and the name by which SDKs choose an exception.</param>
/// <param name="Message">It is omitted if it is empty.</param>
internal sealed record ErrorReply(string Type, string Message)
{
    public ReplyStatus Status { get; init; } = ReplyStatus.BadRequest;

    /// <summary>Null for an error of the protocol or of access control.</summary>
    public TableError? Cause { get; private init; }

    public string Name => Type[(Type.IndexOf('#', StringComparison.Ordinal) + 1)..];

    public static ErrorReply Of(TableError error) => new(error.QualifiedType, error.Message)
    {
        Cause = error,
        Status = error.Type == ErrorType.InternalServerError
            ? ReplyStatus.InternalServerError
            : ReplyStatus.BadRequest,
    };

    public void WriteMembers(Utf8JsonWriter json)
    {
        json.WriteString("__type"u8, Type);
        // DynamoDB capitalizes the member for these types only.
        var isCapitalized = Name is "SerializationException" or "AccessDeniedException" or "TransactionCanceledException"
            or "TransactionInProgressException" or "IdempotentParameterMismatchException";
        if (Message.Length > 0) json.WriteString(isCapitalized ? "Message"u8 : "message"u8, Message);
        json.WriteItem("Item"u8, Cause?.Item);
        if (Cause?.Reasons is not { } reasons) return;
        json.WriteStartArray("CancellationReasons"u8);
        foreach (var reason in reasons)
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

/// <summary>Refuses a request with an error of the protocol or of access control. Nothing has changed.</summary>
internal sealed class ProtocolException(ErrorReply error) : Exception(error.Message)
{
    public ErrorReply Error => error;

    /// <summary>The message without DynamoDB's wording, for the .NET client.</summary>
    public string PlainMessage { get; init; } = error.Message;
}

/// <summary>The HTTP status of an error.</summary>
internal enum ReplyStatus
{
    BadRequest = 400,
    Forbidden = 403,
    NotFound = 404,
    RequestEntityTooLarge = 413,
    InternalServerError = 500,
}
