using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Node.Tables;

/// <summary>Checks the actions of one transaction, groups them by fragment, and sends the calls of these parts.</summary>
internal sealed class TransactionRouter(ITableSender sender, CatalogueClient catalogue)
{
    /// <summary>The end of the time for all calls before the decision.</summary>
    public TimeSpan Deadline { get; } = sender.NewDeadline();

    /// <summary>Returns the parts, beginning with that of the first action.</summary>
    /// <param name="tables">The table of each action.</param>
    /// <param name="check">Checks an action, and returns the key of its item.</param>
    /// <exception cref="TableException">A table is missing, an action does not fit its table, or two have one item.</exception>
    public async Task<List<FragmentActions>> Split(IReadOnlyList<string> tables, Func<int, TableDefinition, ItemKey> check)
    {
        var parts = new List<FragmentActions>();
        foreach (var actions in Enumerable.Range(0, tables.Count).GroupBy(action => tables[action]))
        {
            var (table, items) = await catalogue.Resolve(actions.Key, definition => Locate(definition, actions), Deadline);
            parts.AddRange(items.GroupBy(item => PartitionOf(item.Position))
                .Select(part => new FragmentActions(
                    table, part.Key, [.. part.Select(item => item.Action)], [.. part.Select(item => item.Position)])));
        }
        return parts;

        List<(int Action, byte[] Position)> Locate(TableDefinition table, IEnumerable<int> actions)
        {
            var items = new List<(int Action, byte[] Position)>();
            var reasons = new TableError?[tables.Count];
            foreach (var action in actions)
            {
                try
                {
                    items.Add((action, Positions.OfItem(table.Id, check(action, table))));
                }
                catch (TableException invalid) when (!invalid.Error.IsOfWholeRequest)
                {
                    reasons[action] = invalid.Error;
                }
            }
            if (Array.Exists(reasons, reason => reason is not null)) throw new TableException(TableError.Canceled(reasons));
            return items.DistinctBy(item => item.Position, KeyOrder.Instance).Count() == items.Count
                ? items
                : throw TableException.Validation("Transaction request cannot include multiple operations on one item");
        }
    }

    /// <summary>Returns the partition of an action that may be invalid; null if it has no table or no valid key.</summary>
    public async Task<PartitionId?> PartitionOf(ItemWrite action)
    {
        try
        {
            var (table, key) = await catalogue.Resolve(action.TableName, found => found.Key.KeyOf(action.Item), Deadline);
            return key is { } valid ? PartitionOf(Positions.OfItem(table.Id, valid)) : null;
        }
        catch (TableException missing) when (missing.Error.Type == ErrorType.ResourceNotFound)
        {
            return null;
        }
    }

    /// <summary>
    /// Runs a call, and enrolls the partition if necessary. After <see cref="CallOutcome.Outdated"/>, the actions must be split
    /// again: their table may have been replaced.
    /// </summary>
    public async Task<CallReply> Send(FragmentActions part, TableCall call, TimeSpan deadline)
    {
        for (var attempts = 1; ; attempts++)
        {
            var reply = await sender.Send(part.Partition, call, deadline);
            if (reply.Outcome is not (CallOutcome.NotEnrolled or CallOutcome.Outdated)) return reply;
            if (reply.Outcome == CallOutcome.Outdated || !await catalogue.Enroll(part.Table, part.Partition, deadline))
            {
                catalogue.Forget(part.Table.Name);
                return CallReply.Of(CallOutcome.Outdated);
            }
            if (!await sender.Pause(attempts, deadline)) throw TableFailures.TimedOut();
        }
    }

    private PartitionId PartitionOf(byte[] position) => Positions.TokenIn(position).PartitionOf(sender.PartitionCount);
}
