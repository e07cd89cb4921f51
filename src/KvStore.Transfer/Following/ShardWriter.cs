using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Storage;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>
/// Collects changes to one shard of the shadow copy, and commits them together. Reads do not see them until then, and a key is
/// written at most once in between. Not thread-safe.
/// </summary>
internal sealed class ShardWriter(Shadow shadow, ShardState state, FollowRules rules)
{
    private const int BatchBytes = 4 << 20, QueuedInBatch = 10_000;

    /// <summary>A change with more bytes is sent as a whole key, so that an entry of the queue stays small.</summary>
    private const int MaxPatchBytes = 8 << 20;

    private readonly List<ChangedKey> _changes = [];
    private WriteBatch _batch = new();

    public ShardState State { get; private set; } = state;

    public bool IsFull => _batch.Bytes >= BatchBytes;

    public bool IsEmpty => !All(database: null).Any();

    public ShadowValue Read(SourceKey key) => Database(key.Database).Read(key.Name);

    /// <summary>Replaces a key's value, and queues it if it is selected.</summary>
    /// <exception cref="TransferAbortedException">The key cannot be stored, and may not be skipped.</exception>
    public void Write(SourceKey key, ShadowValue stored, SourceValue source)
    {
        var refusal = source.Refusal ?? (source.Value.Exists ? SourceValue.RefusalOfName(key.Name) : null);
        if (refusal is not null) rules.Refuse(key, refusal);
        var next = new ShadowValue(refusal is null ? source.Value : default, State.Generation, IsRefused: refusal is not null);
        var isSelected = rules.Mapping.BucketOf(key) is not null;
        if (next.IsRefused && isSelected) _batch.Put(ShadowKeys.Skipped(State.Number, key), []);
        else if (stored.IsRefused) _batch.Delete(ShadowKeys.Skipped(State.Number, key));
        if (!Key.TryCreate(key.Name, out var name, out _)) return;
        Database(key.Database).Write(name, stored.Value, next, _batch);
        var isVisible = stored.Value.Exists || next.Value.Exists;
        if (isVisible && isSelected) _changes.Add(new ChangedKey(key, State.Number, ChangedNames(stored.Value, next.Value)));
    }

    /// <summary>Records that the current snapshot has a key with its stored value.</summary>
    public void Keep(SourceKey key, ShadowValue stored) =>
        Database(key.Database).Write(Key.Create(key.Name), stored.Value, stored with { Generation = State.Generation }, _batch);

    /// <param name="position">The place at which the source had the resulting keys, or null if it never had them.</param>
    public void Commit(StreamPosition? position)
    {
        State = State with { Position = position };
        shadow.Commit(State, _batch, _changes);
        Discard();
    }

    /// <summary>Drops the changes that have not been committed.</summary>
    public void Discard()
    {
        _batch = new WriteBatch();
        _changes.Clear();
    }

    public void BeginSnapshot()
    {
        State = State with { Generation = State.Generation + 1 };
        Commit(position: null);
    }

    /// <summary>Deletes any number of keys, in several commits. It leaves the shard without a position.</summary>
    /// <param name="database">The database of the keys, or null for all.</param>
    /// <param name="isGone">Selects the keys.</param>
    public void DeleteAll(int? database, Func<SourceKey, ShadowValue, bool> isGone)
    {
        Commit(position: null);
        foreach (var (key, stored) in All(database))
        {
            if (isGone(key, stored)) Write(key, stored, default);
            if (IsFull) Commit(position: null);
        }
        Commit(position: null);
    }

    /// <summary>Queues all selected keys, and has the shard continue from a new snapshot.</summary>
    public void QueueAll()
    {
        Commit(position: null);
        foreach (var keys in Selected().Chunk(QueuedInBatch))
        {
            _changes.AddRange(keys.Select(static key => new ChangedKey(key)));
            Commit(position: null);
        }
    }

    /// <summary>Enumerates the committed keys that are selected.</summary>
    public IEnumerable<SourceKey> Selected() =>
        All(database: null).Select(static one => one.Key).Where(key => rules.Mapping.BucketOf(key) is not null);

    private IEnumerable<(SourceKey Key, ShadowValue Stored)> All(int? database)
    {
        var prefix = database is { } only ? ShadowKeys.RecordsOf(State.Number, only) : ShadowKeys.RecordsOf(State.Number);
        using var records = shadow.Store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            var key = ShadowKeys.KeyOfRecord(records.Key);
            yield return (key, Database(key.Database).Decode(Key.Create(key.Name), records.Value.ToArray()));
        }
    }

    private static HashSet<ReadOnlyMemory<byte>>? ChangedNames(KeyValue stored, KeyValue next)
    {
        if (stored.Members is not { Cells.IsLarge: true } before || next.Members is not { } after) return null;
        var isEdited = after.Origin == before.Cells && !after.IsRebuilt && after.TouchedBytes <= MaxPatchBytes;
        return isEdited ? after.Touched.ToHashSet(BytesComparer.Instance) : null;
    }

    private ShadowDatabase Database(int database) => new(shadow.Store, State.Number, database);
}
