using KvStore.Core;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// What one partition has of a table: its schema, items, index entries and pending work. Owned by a <see cref="TableBatch"/>.
/// <para>Invariants: (1) a fragment without a schema has no items; (2) an item changes only through <see cref="Replace"/>, in one
/// batch with its counts, its local entries and the outbox entries for its global ones and its stream.</para>
/// </summary>
internal sealed class Fragment
{
    private FragmentState? _state;
    private ReadOnlyMemory<byte> _storedState;

    public Fragment(TableBatch tables, ulong table)
    {
        Tables = tables;
        Table = table;
        ItemPrefix = tables.Keys.Index(table, 0);
        if (tables.Rows.TryGet(tables.Keys.Schema(table), out var row)) Schema = SchemaCache.Decode(table, row);
    }

    public TableBatch Tables { get; }

    public ulong Table { get; }

    public byte[] ItemPrefix { get; }

    /// <summary>Null unless the partition is enrolled in the table.</summary>
    public TableDefinition? Schema { get; private set; }

    /// <summary>Whether the partition is enrolled, or has asked the catalogue for that.</summary>
    public bool Exists => Schema is not null || _state is not null || Tables.Rows.TryGet(Tables.Keys.State(Table), out _);

    /// <summary>Its first use creates it. Changes are stored by <see cref="Flush"/>.</summary>
    public FragmentState State => _state ??= ReadState();

    /// <summary>Returns true if the fragment did not exist.</summary>
    public bool CreateIfMissing()
    {
        if (Exists) return false;
        _state = new FragmentState();
        return true;
    }

    public void SetSchema(TableDefinition schema)
    {
        Schema = schema;
        Tables.Rows.Put(Tables.Keys.Schema(Table), DefinitionCodec.Encode(schema));
    }

    public Item? Find(byte[] position)
    {
        if (!Tables.Rows.TryGet([.. ItemPrefix, .. position], out var row)) return null;
        Tables.Batch.BytesRead += row.Length;
        return Item.FromStored(row);
    }

    /// <summary>Returns the reason why writes that were checked with a version of the schema cannot run, or null.</summary>
    public CallOutcome? RefusalOfWrite(ulong schemaVersion) =>
        Schema is null || Schema.SchemaVersion < schemaVersion ? CallOutcome.NotEnrolled
        : Schema.SchemaVersion > schemaVersion ? CallOutcome.Outdated
        : Tables.Batch.Agenda.HasOutbox && Schema.UsesOutbox && Tables.Batch.Outbox.IsFull ? CallOutcome.OutboxFull
        : null;

    /// <summary>Replaces the stored item, and returns the outbox entries for its global indexes and its stream.</summary>
    public IReadOnlyList<OutboxMark> Replace(
        byte[] position, Item? before, Item? after, bool isExpiry = false, FragmentLocks? committing = null)
    {
        if (Item.AreEqual(before, after)) return [];
        Invariant.Check(Schema is not null, "a fragment without a schema has no items");
        Invariant.Check(
            Intents.LockOn(this, position) is not { } holder || holder.Transaction == committing?.Transaction,
            "only its commit changes a locked item");
        if (after is null) Tables.Rows.Delete([.. ItemPrefix, .. position]);
        else Tables.Rows.Put([.. ItemPrefix, .. position], after.Bytes);
        State.Counts.Replace(0, before, after);
        State.Changes.Add(position);
        var updates = new SecondaryIndexUpdates(this);
        foreach (var index in Schema.Indexes)
        {
            if (State.Covers(index.Id, position)) updates.Replace(index, before, after);
        }
        if (State.Covers(FragmentState.ExpiryIndex, position)) ItemExpiryIndex.Replace(this, position, before, after);
        return StreamSource.Send(this, before, after, isExpiry) is { } record ? [record, .. updates.Send()] : updates.Send();
    }

    /// <summary>Makes the fragment's task due at a time, unless it is due earlier.</summary>
    public void ScheduleBy(long time)
    {
        if (State.TaskAt == 0 || time < State.TaskAt) Reschedule(time);
    }

    /// <summary>Moves the fragment's task to a time, or removes it.</summary>
    public void Reschedule(long? time)
    {
        if (State.TaskAt != 0) Tables.Rows.Delete(Tables.Keys.TaskRow(State.TaskAt, Table));
        State.TaskAt = time ?? 0;
        if (time is not { } due) return;
        Tables.Rows.Put(Tables.Keys.TaskRow(due, Table), default);
        Tables.Batch.SweepAt(due);
    }

    public void Flush()
    {
        if (_state?.Encode() is { } state && !state.Span.SequenceEqual(_storedState.Span))
            Tables.Rows.Put(Tables.Keys.State(Table), _storedState = state);
    }

    private FragmentState ReadState() =>
        Tables.Rows.TryGet(Tables.Keys.State(Table), out _storedState) ? FragmentState.Decode(_storedState) : new FragmentState();
}
