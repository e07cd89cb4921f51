using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>The refusals of statements.</summary>
internal static class StatementErrors
{
    /// <summary>Returns a refusal for which DynamoDB has no message, or one that does not help.</summary>
    public static TableException Refuse(string problem, string advice) =>
        TableException.Validation($"{problem}. Nothing was changed. {advice}.");

    public static TableException Malformed(string problem, int offset, string advice) =>
        Refuse($"Statement wasn't well formed, can't be processed: {problem} at character {offset + 1}", advice);

    public static TableException OperandType(string name, object type) => TableException.Validation(
        $"Incorrect operand type for operator or function; operator or function: {name}, operand type: {type}");

    public static TableException ExistsOutsideTransaction() =>
        TableException.Validation("EXISTS can only be used in ExecuteTransaction write requests.");

    public static TableException ForeignToken() => TableException.Validation("NextToken does not match request");

    public static TableException NeedsKey(string operation) =>
        TableException.Validation($"Select statements within {operation} must specify the primary key in the where clause.");

    /// <summary>Runs a step for one statement of a transaction, and adds the statement's position to its refusal.</summary>
    public static T InTransaction<T>(int position, Func<T> step)
    {
        try
        {
            return step();
        }
        catch (TableException refusal)
        {
            throw TableException.Validation($"Validation failed in TransactStatements[{position}]: {refusal.Message}");
        }
    }
}
