using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The reply to an <see cref="ItemWrite"/>.</summary>
internal sealed record ItemWriteResult
{
    /// <summary>If it is set, nothing was changed.</summary>
    public TableError? Error { get; init; }

    /// <summary>The attributes that ReturnValues asked for.</summary>
    public Item? Attributes { get; init; }

    /// <summary>Null unless the request asked for it.</summary>
    public ConsumedCapacity? Capacity { get; init; }

    public static ItemWriteResult Read(ref FieldReader reader) => new()
    {
        Error = reader.Flag() ? TableError.Read(ref reader) : null,
        Attributes = Item.ReadOptional(ref reader),
        Capacity = reader.Flag() ? ConsumedCapacity.Read(ref reader) : null,
    };

    public void Write(FieldBuffer fields)
    {
        fields.Flag(Error is not null);
        Error?.Write(fields);
        Item.WriteOptional(fields, Attributes);
        fields.Flag(Capacity is not null);
        Capacity?.Write(fields);
    }
}
