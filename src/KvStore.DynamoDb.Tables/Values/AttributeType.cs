namespace KvStore.DynamoDb.Tables.Values;

/// <summary>The names are DynamoDB's type descriptors. The values are part of the stored format.</summary>
internal enum AttributeType : byte
{
    S = 1,
    B = 2,
    N = 3,
    BOOL = 4,
    NULL = 5,
    BS = 6,
    NS = 7,
    SS = 8,
    L = 9,
    M = 10,
}
