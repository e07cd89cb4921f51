using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.DynamoDb.Tables.Catalogue;

/// <summary>
/// The life cycle of a definition. It assigns the ids, versions and statuses, whatever a request says of them, except that
/// a restore keeps its table <see cref="TableStatus.Creating"/> until it has all items.
/// </summary>
internal static class DefinitionChanges
{
    public static TableDefinition Created(TableDefinition requested, ulong id, long now) => requested with
    {
        Id = id, Version = 1, SchemaVersion = 1, CreatedAt = now,
        Status = requested.Status == TableStatus.Creating ? TableStatus.Creating : TableStatus.Active,
        LastIndexId = (uint)requested.Indexes.Count,
        Stream = requested.ActiveStream is { } stream ? new StreamDefinition(CreatedAt: 0, stream.View) : null,
        Indexes = [.. requested.Indexes.Select((index, i) => index with { Id = (uint)i + 1, Status = IndexStatus.Active })],
    };

    /// <summary>Keys, projections and local indexes cannot change.</summary>
    public static TableDefinition Updated(TableDefinition current, TableDefinition requested)
    {
        var indexes = new List<IndexDefinition>();
        var lastId = current.LastIndexId;
        foreach (var index in current.Indexes)
        {
            var wanted = requested.Indexes.FirstOrDefault(one => one.Id == index.Id);
            indexes.Add(index.IsGlobal && wanted is null or { Status: IndexStatus.Deleting }
                ? index with { Status = IndexStatus.Deleting }
                : index with { Settings = wanted?.Settings ?? index.Settings });
        }
        foreach (var index in requested.Indexes.Where(index => index is { Id: 0, IsGlobal: true }))
            indexes.Add(index with { Id = ++lastId, Status = IndexStatus.Creating });
        var stream = (current.ActiveStream, requested.ActiveStream) switch
        {
            (null, { } added) => new StreamDefinition(CreatedAt: 0, added.View, StreamStatus.Enabling),
            ({ } ended, null) => ended with { Status = StreamStatus.Disabled },
            _ => current.Stream,
        };
        var changesSchema = requested.TimeToLiveAttribute != current.TimeToLiveAttribute || stream != current.Stream
            || !indexes.Select(index => index.Status).SequenceEqual(current.Indexes.Select(index => index.Status));
        return current with
        {
            Version = current.Version + 1, SchemaVersion = current.SchemaVersion + (changesSchema ? 1u : 0u),
            Status = requested.Status == TableStatus.Active ? TableStatus.Active : current.Status,
            LastIndexId = lastId, Indexes = indexes, TimeToLiveAttribute = requested.TimeToLiveAttribute,
            AttributeDefinitions = requested.AttributeDefinitions, DeletionProtection = requested.DeletionProtection,
            Tags = requested.Tags, Settings = requested.Settings, Stream = stream,
        };
    }

    public static TableDefinition Deleted(TableDefinition current) => current with
    {
        Version = current.Version + 1, SchemaVersion = current.SchemaVersion + 1, Status = TableStatus.Deleting,
        Stream = current.Stream is { } stream ? stream with { Status = StreamStatus.Disabled } : null,
    };

    /// <summary>Returns the definition once its schema is in effect in every partition.</summary>
    public static TableDefinition Settled(TableDefinition current)
    {
        if (current.Stream is { Status: StreamStatus.Enabling } stream)
            current = current with { Version = current.Version + 1, Stream = stream with { Status = StreamStatus.Enabled } };
        if (current.Indexes.All(index => index.Status == IndexStatus.Active)) return current;
        var indexes = current.Indexes.Where(index => index.Status != IndexStatus.Deleting)
            .Select(index => index with { Status = IndexStatus.Active }).ToList();
        var keys = indexes.Select(index => index.Key).Append(current.Key).SelectMany(key => key.Parts);
        return current with
        {
            Version = current.Version + 1, Indexes = indexes,
            AttributeDefinitions = [.. current.AttributeDefinitions.Intersect(keys.Select(part => part.Attribute))],
        };
    }
}
