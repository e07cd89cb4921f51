using KvStore.Core.Binary;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>The reply to a <see cref="TableCall"/>.</summary>
internal readonly record struct CallReply(ReadOnlyMemory<byte> Bytes)
{
    public CallOutcome Outcome => (CallOutcome)Bytes.Span[0];

    public static CallReply Of(CallOutcome outcome) => new(new[] { (byte)outcome });

    /// <summary>Parses the fields that follow the outcome.</summary>
    public T Read<T>(FieldCodec.Parser<T> parse)
    {
        var reader = new FieldReader(Bytes[1..]);
        return parse(ref reader);
    }
}

/// <summary>Nothing has changed unless it is <see cref="Done"/>. The values are part of the wire format.</summary>
internal enum CallOutcome : byte
{
    Done = 0,

    /// <summary>The partition does not have the schema that the call names: not yet, or because the table is deleted.</summary>
    NotEnrolled = 1,

    /// <summary>The call was made for an older definition.</summary>
    Outdated = 2,

    /// <summary>Other partitions have not applied earlier changes.</summary>
    OutboxFull = 3,

    NoSuchTable = 4,
    NameInUse = 5,
    TooManyTables = 6,

    /// <summary>The last change of the table is not in effect in every partition yet.</summary>
    Pending = 7,

    /// <summary>A filter exceeds <see cref="ItemLimits.ExpressionSteps"/> on one item.</summary>
    FilterTooCostly = 8,

    /// <summary>An item is locked or has changed since a transaction read it, or an action of a transaction has failed.</summary>
    Conflict = 9,

    /// <summary>The items exceed <see cref="ItemLimits.TransactionBytes"/>.</summary>
    TooLarge = 10,

    TooManyLocks = 11,

    /// <summary>An earlier request with the same token has locked an item.</summary>
    InProgress = 12,

    /// <summary>An earlier request with the same token and parameters has been committed and applied.</summary>
    Repeated = 13,

    /// <summary>An earlier request with the same token had other parameters.</summary>
    TokenMismatch = 14,

    /// <summary>A partition has given up waiting for the transaction's decision.</summary>
    Aborted = 15,

    TooManyStreams = 16,
    NoReceipt = 17,

    /// <summary>The catalogue may lack tables until its repair after a rewind has ended.</summary>
    Repairing = 18,
}
