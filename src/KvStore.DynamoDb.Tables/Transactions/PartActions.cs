using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>The actions of a transaction in one fragment.</summary>
/// <param name="Table">The table's id.</param>
/// <param name="SchemaVersion">The version with which the actions were checked. The partition refuses any other.</param>
/// <param name="Transaction">The attempt.</param>
/// <param name="TokenTag">The <see cref="RequestToken.Tag"/>; 0 if it has no token.</param>
/// <param name="Actions">The actions, with their numbers in the transaction.</param>
internal sealed record PartActions(
    ulong Table, ulong SchemaVersion, TransactionId Transaction, ulong TokenTag,
    IReadOnlyList<(int Number, ItemWrite Write)> Actions)
{
    private static readonly TableError TooManyElements =
        TableError.Validation("The item has too many elements for a transaction. Write it with PutItem or UpdateItem.");

    public bool MayStoreValue => Actions.Any(action => action.Write is PutItemRequest or UpdateItemRequest);

    public static PartActions Read(ref FieldReader reader) => new(
        reader.Number(), reader.Number(), TransactionId.Read(ref reader), reader.Number(),
        reader.List(static (ref FieldReader action) => (action.Action(), ItemWrite.Read(ref action))));

    /// <summary>Evaluates the actions without applying them. Returns the reason why that is not possible, or null.</summary>
    public CallOutcome? Evaluate(Fragment fragment, out PartResult result, out List<EvaluatedAction> evaluated)
    {
        var results = new List<ItemWriteResult>();
        var bytes = 0L;
        result = new PartResult([], 0);
        evaluated = [];
        if (fragment.RefusalOfWrite(SchemaVersion) is { } refusal) return refusal;
        foreach (var (number, write) in Actions)
        {
            if (fragment.Schema!.Key.KeyOf(write.Item) is not { } key) return CallOutcome.Outdated;
            var position = Positions.OfItem(Table, key);
            if (Intents.FindConflict(fragment, position) is { } holder)
            {
                if (TokenTag != 0 && holder.TokenTag == TokenTag) return CallOutcome.InProgress;
                results.Add(new ItemWriteResult { Error = TableError.Locked });
                continue;
            }
            var before = fragment.Find(position);
            var applied = write.Apply(fragment.Schema, before, out var after);
            var action = new EvaluatedAction(number, position, before, after);
            bytes += (action.Changes ? after : applied.Error?.Item)?.Size ?? 0;
            if (bytes > ItemLimits.TransactionBytes) return CallOutcome.TooLarge;
            var isTooLarge = after?.Bytes.Length > ItemLimits.IntentBytes && action.Changes;
            results.Add(isTooLarge ? new ItemWriteResult { Error = TooManyElements } : applied);
            evaluated.Add(action);
        }
        result = new PartResult(results, bytes);
        return null;
    }

    public void Write(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Number(SchemaVersion);
        Transaction.Write(fields);
        fields.Number(TokenTag);
        fields.Count(Actions.Count);
        foreach (var (number, write) in Actions)
        {
            fields.Count(number);
            write.Write(fields);
        }
    }
}

/// <summary>An action's item before and after it; null if there is none.</summary>
internal readonly record struct EvaluatedAction(int Number, byte[] Position, Item? Before, Item? After)
{
    public bool Changes => !Item.AreEqual(Before, After);
}
