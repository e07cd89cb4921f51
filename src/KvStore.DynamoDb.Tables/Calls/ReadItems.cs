using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>
/// One fragment's part of a transactional read. The first visit returns the items and the fragment's count of changes. The second
/// names that count, and only confirms that the items have not changed. A conflict is followed by a flag for each position.
/// </summary>
/// <param name="Table">The table's id.</param>
/// <param name="Positions">The items.</param>
/// <param name="Since">Null in the first visit.</param>
/// <param name="Recovers">Whether it runs in a batch, so that it can start the recovery of old locks.</param>
internal sealed record ReadItems(ulong Table, IReadOnlyList<byte[]> Positions, long? Since, bool Recovers) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Recovers ? Evaluation.InBatch : Evaluation.AfterBatch;

    public static ReadItems ReadFields(ref FieldReader reader) => new(
        reader.Number(), reader.List(static (ref FieldReader position) => position.Bytes().ToArray()),
        reader.Flag() ? reader.Count(long.MaxValue) : null, reader.Flag());

    public static (long Changes, Item?[] Items) ReadReply(ref FieldReader reader) =>
        (reader.Count(long.MaxValue), reader.List(Item.ReadOptional));

    public static bool[] ReadConflicts(ref FieldReader reader) => reader.List(static (ref FieldReader flag) => flag.Flag());

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var fragment = tables.FragmentOf(Table);
        if (fragment.Schema is null) return Reply(CallOutcome.NotEnrolled);
        var changes = fragment.State.Changes;
        List<bool> conflicts = [.. Positions.Select(position =>
            Intents.LockOn(fragment, position) is not null || (Since is { } since && changes.MayHaveChanged(position, since)))];
        if (conflicts.Contains(true))
        {
            if (Recovers) Intents.Recover(fragment);
            var refusal = BeginReply(CallOutcome.Conflict);
            refusal.List(conflicts, static (fields, conflict) => fields.Flag(conflict));
            return Reply(refusal.Written);
        }
        var items = new List<Item?>();
        var bytes = 0L;
        foreach (var position in Since is null ? Positions : [])
        {
            items.Add(fragment.Find(position));
            if ((bytes += items[^1]?.Size ?? 0) > ItemLimits.TransactionBytes) return Reply(CallOutcome.TooLarge);
        }
        var reply = BeginReply();
        reply.Count(changes.Count);
        reply.List(items, Item.WriteOptional);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.List(Positions, static (list, position) => list.Bytes(position));
        fields.Flag(Since is not null);
        if (Since is { } since) fields.Count(since);
        fields.Flag(Recovers);
    }
}
