using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>
/// Runs one TransactGetItems without locks. It reads all parts, and then checks that no item has changed or is locked. The items
/// were therefore all current between the two rounds, and no transaction was partly applied to them. Used for one request.
/// </summary>
internal sealed class ReadTransaction(ITableSender sender, TransactionRouter router, IReadOnlyList<GetItemRequest> reads)
{
    /// <summary>A lock normally lasts for milliseconds, so a few further attempts spare most clients the conflict.</summary>
    private const int MaxConflicts = 4;

    private int _conflicts;

    public async Task<(Item? Item, ConsumedCapacity? Capacity)[]> Run()
    {
        for (var attempts = 1; ; attempts++)
        {
            var parts = await router.Split([.. reads.Select(read => read.TableName)], (read, table) => reads[read].Check(table));
            var replies = await Visit(parts, since: _ => null);
            if (AreDone(replies))
            {
                var found = Array.ConvertAll(replies, reply => reply.Read(ReadItems.ReadReply));
                if (found.SelectMany(part => part.Items).Sum(item => item?.Size ?? 0) > ItemLimits.TransactionBytes)
                    throw TableFailures.TransactionTooLarge();
                if (parts.Count == 1 || AreDone(replies = await Visit(parts, since: part => found[part].Changes)))
                    return [.. FragmentActions.InOrder(parts, part => found[part].Items).Select(Evaluate)];
            }
            if (Array.Exists(replies, reply => reply.Outcome == CallOutcome.TooLarge)) throw TableFailures.TransactionTooLarge();
            if (Array.Exists(replies, reply => reply.Outcome == CallOutcome.Conflict) && ++_conflicts == MaxConflicts)
                throw ConflictOf(parts, replies);
            if (!await sender.Pause(attempts, router.Deadline)) throw TableFailures.TimedOut();
        }
    }

    private static bool AreDone(CallReply[] replies) => Array.TrueForAll(replies, reply => reply.Outcome == CallOutcome.Done);

    private static TableException ConflictOf(List<FragmentActions> parts, CallReply[] replies)
    {
        var conflicts = FragmentActions.InOrder<bool>(parts, part => replies[part].Outcome == CallOutcome.Conflict
            ? replies[part].Read(ReadItems.ReadConflicts)
            : new bool[parts[part].Actions.Length]);
        return new TableException(TableError.Canceled([.. conflicts.Select(conflict => conflict ? TableError.Locked : null)]));
    }

    private Task<CallReply[]> Visit(List<FragmentActions> parts, Func<int, long?> since) => Task.WhenAll(parts.Select((part, i) =>
        router.Send(part, new ReadItems(part.Table.Id, part.Positions, since(i), Recovers: _conflicts > 0), router.Deadline)));

    private (Item?, ConsumedCapacity?) Evaluate(Item? stored, int read)
    {
        var (item, capacity) = reads[read].Evaluate(stored);
        return (item, capacity?.InTransaction(isRead: true));
    }
}
