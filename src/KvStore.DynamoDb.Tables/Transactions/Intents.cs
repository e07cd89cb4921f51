using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>
/// The prepared transactions of a fragment. Each action locks its item, and one that changes it stores the new item as an intent.
/// The locks are in the fragment's state, which every write reads anyway. They are hashes, so a collision causes only a conflict.
/// <para>Invariants: (1) only its commit changes a locked item; (2) a commit cannot fail; (3) a lock is released only by the
/// decider, or by a coordinator that will not commit.</para>
/// </summary>
internal static class Intents
{
    /// <summary>The milliseconds for which a fragment waits for a decision before it asks.</summary>
    public const long DecisionTimeout = 5000;

    /// <summary>Reads the number of an action in its transaction.</summary>
    public static int Action(this ref FieldReader reader) => (int)reader.Count(ItemLimits.TransactionActions - 1);

    /// <summary>Returns the part that has locked an item, or null.</summary>
    public static FragmentLocks? LockOn(Fragment fragment, byte[] position)
    {
        if (fragment.State.Prepared.Count == 0) return null;
        var item = StableHash.Of(position);
        foreach (var part in fragment.State.Prepared)
        {
            foreach (var held in part.Locks)
            {
                if (held.Item == item) return part;
            }
        }
        return null;
    }

    /// <summary>Like <see cref="LockOn"/>, for a request that the lock blocks. It also recovers overdue locks.</summary>
    public static FragmentLocks? FindConflict(Fragment fragment, byte[] position)
    {
        var holder = LockOn(fragment, position);
        if (holder is not null) Recover(fragment);
        return holder;
    }

    /// <summary>Returns the transactions that have an intent at any of some positions.</summary>
    public static List<TransactionId> Changing(Fragment fragment, Func<byte[], bool> isIncluded)
    {
        return [.. fragment.State.Prepared.Where(part => part.Locks.Exists(held => Changes(part, held.Action)))
            .Select(part => part.Transaction)];

        bool Changes(FragmentLocks part, int action) =>
            fragment.Tables.Rows.TryGet(KeyOf(fragment, part.Transaction, action), out var row)
            && isIncluded(Intent.Decode(row).Position);
    }

    public static bool IsPrepared(Fragment fragment, TransactionId transaction) => Find(fragment, transaction) is not null;

    public static void Prepare(Fragment fragment, FragmentLocks part, List<EvaluatedAction> actions)
    {
        Invariant.Check(fragment.Schema is not null, "only an enrolled fragment has locks");
        var written = fragment.Tables.Rows.Bytes;
        foreach (var action in actions)
        {
            Invariant.Check(LockOn(fragment, action.Position) is null, "one transaction at a time locks an item");
            Invariant.Check(!(action.After?.Bytes.Length > ItemLimits.IntentBytes && action.Changes), "a commit fits a batch");
            part.Locks.Add((action.Number, StableHash.Of(action.Position)));
            var key = KeyOf(fragment, part.Transaction, action.Number);
            if (action.Changes) fragment.Tables.Rows.Put(key, new Intent(action.Position, action.After).Encode());
        }
        fragment.State.Prepared.Add(part);
        part.AskAt = fragment.Tables.Now + DecisionTimeout;
        Schedule(fragment, part);
        // Only a call that changes rows is recorded, and a repeat of this one must not find its own locks.
        if (fragment.Tables.Rows.Bytes == written) fragment.Flush();
    }

    /// <summary>Applies one action. Its index entries are computed now, because an index may have been added.</summary>
    public static void Commit(Fragment fragment, TransactionId transaction, int action)
    {
        if (Find(fragment, transaction) is not { } part) return;
        var key = KeyOf(fragment, transaction, action);
        if (fragment.Tables.Rows.TryGet(key, out var row))
        {
            var (position, item) = Intent.Decode(row);
            fragment.Tables.Rows.Delete(key);
            fragment.Replace(position, fragment.Find(position), item, committing: part);
        }
        part.Locks.RemoveAll(held => held.Action == action);
        if (part.Locks.Count == 0) Remove(fragment, part);
    }

    /// <summary>Discards the actions that have not been committed.</summary>
    public static void Release(Fragment fragment, TransactionId transaction)
    {
        if (Find(fragment, transaction) is not { } part) return;
        foreach (var (action, _) in part.Locks) fragment.Tables.Rows.Delete(KeyOf(fragment, transaction, action));
        Remove(fragment, part);
    }

    /// <summary>Reports a decision on a transaction of which a rewind may have lost the commit or the intents.</summary>
    public static void WarnIfSplit(Fragment fragment, TransactionId transaction, bool isCommitted)
    {
        var batch = fragment.Tables.Batch;
        var precedesRewind = batch.Ring.Rewinds.Count > 0 && transaction.StartedAt * 1000 <= batch.RewindFloor;
        if (!precedesRewind || fragment.Schema is not { } schema) return;
        var part = Find(fragment, transaction);
        if (isCommitted && part is null) batch.Warn($"A committed transaction has lost its change of an item in {schema.Name}");
        if (isCommitted || part is null) return;
        List<ReadOnlyMemory<byte>> names = [.. schema.Key.Parts.Select(key => key.Attribute.Utf8Name)];
        foreach (var (action, _) in part.Locks)
        {
            if (!batch.Rows.TryGet(KeyOf(fragment, transaction, action), out var row)) continue;
            var (position, item) = Intent.Decode(row);
            batch.Warn(
                $"A transaction has no decision, so its change of {(item ?? fragment.Find(position))?.Only(names)} in "
                + $"{schema.Name} is discarded. Its other changes may have been applied");
        }
    }

    /// <summary>Asks for the decisions that are overdue, and schedules the next check.</summary>
    public static void Recover(Fragment fragment)
    {
        var batch = fragment.Tables.Batch;
        foreach (var part in fragment.State.Prepared.Where(part => part.AskAt != 0))
        {
            // A time that is further ahead was set by a clock that has been corrected since.
            if (part.AskAt - fragment.Tables.Now is > 0 and <= 2 * DecisionTimeout) Schedule(fragment, part);
            else
            {
                part.AskAt = 0;
                batch.Outbox.Add(part.Decider, new AskDecision(fragment.Table, part.Transaction, batch.Partition));
            }
        }
    }

    private static void Remove(Fragment fragment, FragmentLocks part)
    {
        fragment.State.Prepared.Remove(part);
        fragment.Tables.Batch.HasUnlockedItems = true;
    }

    /// <summary>Uncontended locks wait for a regular sweep, because an earlier one would cost more than the prepare.</summary>
    private static void Schedule(Fragment fragment, FragmentLocks part)
    {
        var tables = fragment.Tables;
        var timeLeft = part.AskAt - tables.Now;
        fragment.ScheduleBy(Math.Max(tables.ScheduleTime + timeLeft, tables.Batch.NextRegularSweep));
    }

    /// <summary>The fragment is gone if its table has been deleted, and reading its state would create it again.</summary>
    private static FragmentLocks? Find(Fragment fragment, TransactionId transaction) =>
        fragment.Schema is null ? null : fragment.State.Prepared.Find(part => part.Transaction == transaction);

    private static byte[] KeyOf(Fragment fragment, TransactionId transaction, int action) =>
        fragment.Tables.Keys.Intent(fragment.Table, transaction, action);
}

/// <summary>The item that a commit stores at a position; null deletes it.</summary>
internal readonly record struct Intent(byte[] Position, Item? Item)
{
    /// <exception cref="RowsUnavailableException">The row is damaged.</exception>
    public static Intent Decode(ReadOnlyMemory<byte> row)
    {
        var reader = new FieldReader(row);
        var intent = new Intent(reader.Bytes().ToArray(), Item.ReadOptional(ref reader));
        return reader.IsDone ? intent : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Bytes(Position);
        Item.WriteOptional(fields, Item);
        return fields.Written;
    }
}
