namespace KvStore.Wire;

/// <summary>
/// The operations on tables that a .NET client can request, by their names in DynamoDB. A request is a
/// <see cref="ClientProtocol.RunCommand"/> with <see cref="Core.Identity.InvocationFormat.Table"/>, one of these bytes, and
/// DynamoDB's JSON request. The answer is DynamoDB's JSON reply, or no bytes if a condition has failed. A number is never reused.
/// </summary>
internal enum TableAction : byte
{
    /// <summary>
    /// As DescribeTable, without counts, and also for an account that may only write. A missing table has no description.
    /// </summary>
    DescribeKeys = 1,
    GetItem = 2,
    Query = 3,
    Scan = 4,
    PutItem = 5,
    UpdateItem = 6,
    DeleteItem = 7,
    CreateTable = 8,
    UpdateTable = 9,
}
