using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Puts a new schema into effect in one fragment: removes deleted indexes, backfills new ones, and then tells the catalogue.
/// <para>Invariants: (1) a backfill reads an item and sends its entry in one batch; (2) the catalogue is told only after the
/// backfill's entries have been delivered.</para>
/// </summary>
internal static class SchemaChange
{
    private const int StepItems = 512;
    private const long ShortestWait = 20;
    private const long LongestWait = 5000;

    public static void Begin(Fragment fragment, TableDefinition schema)
    {
        var previous = fragment.Schema;
        // A rewound catalogue may enroll a partition a second time.
        if (schema.SchemaVersion <= previous?.SchemaVersion) return;
        if (previous is null)
        {
            // Index entries may have arrived before the schema.
            if (fragment.Exists)
                RemoveDeleted(fragment, schema, Enumerable.Range(1, (int)schema.LastIndexId).Select(id => (uint)id));
            fragment.SetSchema(schema);
            // The catalogue waits for a partition that has lost its fragment like for any other.
            if (fragment.Tables.Batch is { Ring.Rewinds.Count: > 0 } batch && schema.SchemaVersion > 1)
                batch.Outbox.Add(CatalogueRows.Partition, new ConfirmSchema(schema.Id, batch.Partition, schema.SchemaVersion));
            return;
        }
        var state = fragment.State;
        if (schema.Stream != previous.Stream) StreamSource.End(fragment);
        fragment.SetSchema(schema);
        // A fragment that has lost versions may have entries of indexes that it never knew.
        var skipped = Enumerable.Range(1, (int)schema.LastIndexId).Select(id => (uint)id).Where(id => id > previous.LastIndexId);
        RemoveDeleted(fragment, schema, previous.Indexes.Select(index => index.Id).Concat(skipped));
        var added = schema.Indexes.Select(index => index.Id).Where(id => id > previous.LastIndexId).ToList();
        if (schema.TimeToLiveAttribute != previous.TimeToLiveAttribute)
        {
            ItemExpiryIndex.Clear(fragment);
            state.Backfills.RemoveAll(backfill => backfill.Index == FragmentState.ExpiryIndex);
            if (schema.TimeToLiveAttribute is not null) added.Add(FragmentState.ExpiryIndex);
        }
        if (state.Counts.Table.Items > 0) state.Backfills.AddRange(added.Select(index => (index, Array.Empty<byte>())));
        state.ChangingSince = fragment.Tables.ScheduleTime;
        if (state.Backfills.Count > 0) fragment.ScheduleBy(fragment.Tables.ScheduleTime);
        else Continue(fragment);
    }

    /// <summary>Takes one step, and schedules the next.</summary>
    public static void Continue(Fragment fragment)
    {
        var state = fragment.State;
        var now = fragment.Tables.ScheduleTime;
        var outbox = fragment.Tables.Batch.Outbox;
        if (state.ChangingSince == 0) return;
        var hasProgressed = state.Backfills.Count > 0 && FragmentTask.HasOutboxRoom(fragment);
        if (hasProgressed)
        {
            Backfill(fragment);
            state.ChangingSince = now;
        }
        state.Undelivered.RemoveAll(mark => !outbox.Holds(mark));
        if (state.Backfills.Count + state.Undelivered.Count == 0)
        {
            state.ChangingSince = 0;
            outbox.Add(
                CatalogueRows.Partition,
                new ConfirmSchema(fragment.Table, fragment.Tables.Batch.Partition, fragment.Schema!.SchemaVersion));
        }
        else if (hasProgressed && state.Backfills.Count > 0) fragment.ScheduleBy(now);
        else fragment.ScheduleBy(now + Math.Clamp(now - state.ChangingSince, ShortestWait, LongestWait));
    }

    private static void RemoveDeleted(Fragment fragment, TableDefinition schema, IEnumerable<uint> indexes)
    {
        foreach (var index in indexes.Where(schema.HasDeleted))
        {
            fragment.Tables.DeleteRows(RowRange.WithPrefix(fragment.Tables.Keys.Index(fragment.Table, index)));
            fragment.State.Counts.Remove(index);
            fragment.State.Backfills.RemoveAll(backfill => backfill.Index == index);
        }
    }

    private static void Backfill(Fragment fragment)
    {
        var state = fragment.State;
        var batch = fragment.Tables.Batch;
        var prefix = fragment.ItemPrefix;
        var (id, from) = state.Backfills[0];
        var rows = new List<Row>();
        var bytes = 0L;
        var next = default(byte[]);
        foreach (var row in batch.Rows.Scan(RowRange.WithPrefix(prefix) with { Begin = [.. prefix, .. from] }))
        {
            if (rows.Count == StepItems || bytes >= batch.Options.BatchBytes / 2)
            {
                next = row.Key[prefix.Length..];
                break;
            }
            rows.Add(row);
            bytes += row.Key.Length + row.Value.Length;
        }
        batch.BytesRead += bytes;
        var index = fragment.Schema!.Indexes.FirstOrDefault(one => one.Id == id);
        var updates = new SecondaryIndexUpdates(fragment);
        foreach (var (key, value) in rows)
        {
            if (index is null) ItemExpiryIndex.Replace(fragment, key[prefix.Length..], before: null, Item.FromStored(value));
            else updates.Replace(index, before: null, Item.FromStored(value));
        }
        updates.Send();
        if (next is not null)
        {
            state.Backfills[0] = (id, next);
            return;
        }
        state.Backfills.RemoveAt(0);
        if (index is null) return;
        state.Undelivered.Clear();
        state.Undelivered.AddRange(batch.Outbox.Newest);
    }
}
