using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Replies;

/// <summary>The errors of the protocol and of access control.</summary>
internal static class ProtocolErrors
{
    private const string Service = "com.amazon.coral.service#";

    public static ProtocolException UnknownOperation(string message = "") => New("UnknownOperationException", message);

    public static ProtocolException NotDynamoDb() => New(
        "UnknownOperationException",
        "This is a DynamoDB port. Nothing was changed. Send a POST request with Content-Type application/x-amz-json-1.0.",
        ReplyStatus.NotFound);

    public static ProtocolException MissingSignature() =>
        New("MissingAuthenticationTokenException", "Request is missing Authentication Token");

    public static ProtocolException IncompleteSignature(string message) => New("IncompleteSignatureException", message);

    public static ProtocolException InvalidSignature(string message) => New("InvalidSignatureException", message);

    public static ProtocolException WrongSignature() => InvalidSignature(
        "The request signature we calculated does not match the signature you provided. "
        + "Check your AWS Secret Access Key and signing method. Consult the service documentation for details.");

    public static ProtocolException UnknownAccessKey() => New(
        "UnrecognizedClientException",
        "The security token included in the request is invalid. Nothing was changed. "
        + "Use the access key of an enabled account. kv account access-key add creates one.");

    public static ProtocolException AccessDenied(string account, string operation, string table, string reason)
    {
        var message = $"User: arn:aws:iam::{Arns.Account}:user/{account} is not authorized to perform: dynamodb:{operation} "
            + $"on resource: {Arns.OfTable(table)}. {reason}";
        return new ProtocolException(new ErrorReply($"{Service}AccessDeniedException", message))
        {
            PlainMessage = $"Table '{table}': {reason}",
        };
    }

    public static ProtocolException Forbidden(string message) =>
        New("AccessDeniedException", message, ReplyStatus.Forbidden);

    public static ProtocolException TooLarge() => New(
        "RequestEntityTooLargeException",
        $"The request is larger than {ApiLimits.RequestBytes} bytes. Nothing was changed. Send fewer items.",
        ReplyStatus.RequestEntityTooLarge);

    public static TableException OutOfMemory() => new(new TableError(
        ErrorType.Throttling,
        "This node's memory limit for requests is reached. Nothing was changed. Try again, or use another node."));

    private static ProtocolException New(string name, string message, ReplyStatus status = ReplyStatus.BadRequest) =>
        new(new ErrorReply(Service + name, message) { Status = status });
}
