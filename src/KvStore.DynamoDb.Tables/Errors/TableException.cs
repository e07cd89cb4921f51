namespace KvStore.DynamoDb.Tables.Errors;

/// <summary>Fails a request with <see cref="Error"/>. Nothing has changed, unless that is an internal server error.</summary>
internal sealed class TableException(TableError error) : Exception(error.Message)
{
    /// <summary>A message may quote a name or a value of any size.</summary>
    private const int MaxMessage = 32 * 1024;

    public TableError Error => error;

    public static TableException Validation(string message) => new(TableError.Validation(message.Length <= MaxMessage
        ? message
        : $"{message[..(char.IsLowSurrogate(message[MaxMessage]) ? MaxMessage - 1 : MaxMessage)]}..."));

    public static TableException InvalidParameter(string detail) =>
        Validation($"One or more parameter values were invalid: {detail}");

    public static TableException Serialization(string message) => new(new TableError(ErrorType.Serialization, message));

    public static TableException NestedTooDeeply() => Validation("Nesting Levels have exceeded supported limits");
}
