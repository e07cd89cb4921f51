using System.Text;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Errors;

/// <summary>An error as DynamoDB reports it. Clients compare the messages, so they keep DynamoDB's wording.</summary>
internal sealed record TableError(ErrorType Type, string Message)
{
    public static readonly TableError ConditionFailed = new(ErrorType.ConditionalCheckFailed, "The conditional request failed");

    /// <summary>The error of an item request on a table that does not exist.</summary>
    public static readonly TableError TableNotFound = new(ErrorType.ResourceNotFound, "Requested resource not found");

    public static readonly TableError ExpressionTooCostly = Validation(
        "The expression needs too many steps on a large item. Nothing was changed. Use a shorter expression.");

    /// <summary>The reason for an action whose item is locked.</summary>
    public static readonly TableError Locked = new(ErrorType.TransactionConflict, "Transaction is ongoing for the item");

    /// <summary>The item that failed a condition, if the request asked for it.</summary>
    public Item? Item { get; init; }

    /// <summary>Of a canceled transaction: the error of each action, or null if it has none. They are not encoded.</summary>
    public IReadOnlyList<TableError?>? Reasons { get; private init; }

    /// <summary>Whether a transaction returns it as it is, and not as the reason of one action. It is not encoded.</summary>
    public bool IsOfWholeRequest { get; init; }

    /// <summary>The name of the error as one of the <see cref="Reasons"/>.</summary>
    public string Code => Type is ErrorType.Validation or ErrorType.Throttling ? $"{Type}Error" : $"{Type}";

    /// <summary>The value of <c>__type</c> in the reply.</summary>
    public string QualifiedType => Type switch
    {
        ErrorType.Validation => "com.amazon.coral.validate#ValidationException",
        ErrorType.Serialization => "com.amazon.coral.service#SerializationException",
        ErrorType.Throttling => "com.amazon.coral.availability#ThrottlingException",
        ErrorType.InternalServerError => "com.amazonaws.dynamodb.v20120810#InternalServerError",
        _ => $"com.amazonaws.dynamodb.v20120810#{Type}Exception",
    };

    public static TableError Validation(string message) => new(ErrorType.Validation, message);

    /// <summary>Some clients look for the codes in the message.</summary>
    public static TableError Canceled(IReadOnlyList<TableError?> reasons) => new(
        ErrorType.TransactionCanceled,
        "Transaction cancelled, please refer cancellation reasons for specific reasons "
        + $"[{string.Join(", ", reasons.Select(reason => reason?.Code ?? "None"))}]")
    {
        Reasons = reasons,
    };

    public static TableError Read(ref FieldReader reader)
    {
        var type = (ErrorType)reader.Count(byte.MaxValue);
        reader.Require(Enum.IsDefined(type));
        return new TableError(type, Encoding.UTF8.GetString(reader.Bytes().Span)) { Item = Item.ReadOptional(ref reader) };
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count((int)Type);
        fields.Bytes(Encoding.UTF8.GetBytes(Message));
        Item.WriteOptional(fields, Item);
    }
}

/// <summary>DynamoDB's exception names, without the suffix. The values are part of the wire format.</summary>
internal enum ErrorType : byte
{
    Validation = 0,

    /// <summary>DynamoDB spells the message's property <c>Message</c> for this type, and omits an empty one.</summary>
    Serialization = 1,
    ConditionalCheckFailed = 2,
    ResourceNotFound = 3,
    ResourceInUse = 4,
    LimitExceeded = 5,
    Throttling = 6,
    InternalServerError = 7,
    TransactionConflict = 8,
    TransactionCanceled = 9,
    TransactionInProgress = 10,
    IdempotentParameterMismatch = 11,
    ExpiredIterator = 12,
    TrimmedDataAccess = 13,
    DuplicateItem = 14,

    /// <summary>The operations on backups use it instead of <see cref="ResourceNotFound"/>.</summary>
    TableNotFound = 15,
}
