using System.Text;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Lists a fragment's items by their time to live, and deletes those that have expired. An item is visible until then. Its entry
/// changes in the same batch as the item, and is read in the batch that deletes it, so a renewed item is never deleted.
/// </summary>
internal static class ItemExpiryIndex
{
    private const int MaxDeletes = 256;

    /// <summary>As in DynamoDB, an older time is taken for a mistake, and its item stays.</summary>
    private const long MaxAgeSeconds = 5 * 365 * 24 * 3600;

    /// <summary>A later time is thousands of years away, and usually one in milliseconds.</summary>
    private const long LastSecond = 1L << 37;

    public static void Replace(Fragment fragment, byte[] position, Item? before, Item? after)
    {
        if (fragment.Schema!.TimeToLiveAttribute is not { } attribute) return;
        var name = Encoding.UTF8.GetBytes(attribute);
        var old = ExpiryOf(before, name);
        var now = ExpiryOf(after, name);
        if (old == now) return;
        if (old != 0) fragment.Tables.Rows.Delete(KeyOf(fragment, old, position));
        if (now == 0) return;
        fragment.Tables.Rows.Put(KeyOf(fragment, now, position), default);
        if (fragment.State.FirstExpiry != 0 && fragment.State.FirstExpiry <= now) return;
        fragment.State.FirstExpiry = now;
        fragment.ScheduleBy(DueAt(fragment));
    }

    public static void Clear(Fragment fragment)
    {
        fragment.Tables.DeleteRows(RowRange.WithPrefix(fragment.Tables.Keys.Expiries(fragment.Table)));
        fragment.State.FirstExpiry = 0;
    }

    /// <summary>Deletes a limited number of expired items, and schedules the next step.</summary>
    public static void Continue(Fragment fragment)
    {
        var state = fragment.State;
        var batch = fragment.Tables.Batch;
        var prefix = fragment.Tables.Keys.Expiries(fragment.Table);
        if (state.FirstExpiry == 0) return;
        var now = batch.Time.ExpiryTime / 1000;
        var deletes = 0;
        if (state.FirstExpiry >= now || !FragmentTask.HasOutboxRoom(fragment))
        {
            fragment.ScheduleBy(state.FirstExpiry >= now ? DueAt(fragment) : fragment.Tables.ScheduleTime + 1000);
            return;
        }
        var range = RowRange.WithPrefix(prefix) with { Begin = KeyOf(fragment, state.FirstExpiry, []) };
        state.FirstExpiry = 0;
        foreach (var (key, _) in batch.Rows.Scan(range).Take(MaxDeletes + 1).ToList())
        {
            var time = (long)RowKeys.ReadNumber(key, prefix.Length);
            var position = key[(prefix.Length + sizeof(ulong))..];
            if (time >= now || deletes++ == MaxDeletes || batch.HasReadEnough || batch.Bytes >= batch.Options.BatchBytes)
            {
                state.FirstExpiry = time;
                fragment.ScheduleBy(time < now ? fragment.Tables.ScheduleTime : DueAt(fragment));
                break;
            }
            if (Intents.LockOn(fragment, position) is not null)
            {
                state.FirstExpiry = time;
                fragment.ScheduleBy(fragment.Tables.ScheduleTime + 1000);
                break;
            }
            batch.Rows.Delete(key);
            if (now - time <= MaxAgeSeconds) fragment.Replace(position, fragment.Find(position), after: null, isExpiry: true);
        }
    }

    /// <summary>Returns 0 if the item does not expire.</summary>
    private static long ExpiryOf(Item? item, byte[] attribute)
    {
        if (item?.Find(attribute) is not { Type: AttributeType.N } value) return 0;
        var seconds = DecimalNumber.Truncate(value.Payload.Span);
        return seconds is > 0 and <= LastSecond ? seconds : 0;
    }

    private static long DueAt(Fragment fragment) =>
        Math.Max((fragment.State.FirstExpiry + 1) * 1000, fragment.Tables.Batch.NextRegularSweep);

    private static byte[] KeyOf(Fragment fragment, long seconds, byte[] position) =>
        [.. fragment.Tables.Keys.Expiries(fragment.Table), .. RowKeys.BigEndian((ulong)seconds), .. position];
}
