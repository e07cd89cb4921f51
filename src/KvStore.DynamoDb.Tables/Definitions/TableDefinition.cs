namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>One version of a table's definition. Its id is never reused. Immutable.</summary>
internal sealed record TableDefinition(ulong Id, string Name, KeySchema Key)
{
    /// <summary>Increases with every change.</summary>
    public ulong Version { get; init; } = 1;

    /// <summary>Increases with each change of what <see cref="ToSchema"/> returns, and with the deletion.</summary>
    public ulong SchemaVersion { get; init; } = 1;

    /// <summary>The highest id that an index of the table has had.</summary>
    public uint LastIndexId { get; init; }

    public TableStatus Status { get; init; } = TableStatus.Active;

    /// <summary>In milliseconds since 1970 (UTC).</summary>
    public long CreatedAt { get; init; }

    /// <summary>The key attributes of the table and its indexes, in the order in which they were declared.</summary>
    public IReadOnlyList<KeyAttribute> AttributeDefinitions { get; init; } = [];

    public IReadOnlyList<IndexDefinition> Indexes { get; init; } = [];

    /// <summary>The attribute that holds an item's expiry; null if time to live is off.</summary>
    public string? TimeToLiveAttribute { get; init; }

    /// <summary>The latest stream, which may be disabled; null if the table has never had one.</summary>
    public StreamDefinition? Stream { get; init; }

    public StreamDefinition? ActiveStream => Stream is { Status: not StreamStatus.Disabled } ? Stream : null;

    public bool DeletionProtection { get; init; }

    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>();

    /// <summary>Settings that are only stored and echoed, such as the billing mode: JSON texts by name.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether a change of an item can reach other partitions.</summary>
    public bool UsesOutbox => ActiveStream is not null || Indexes.Any(index => index.IsGlobal);

    public IndexDefinition? FindIndex(string name) => Indexes.FirstOrDefault(index => index.Name == name);

    /// <summary>Whether an index has been deleted. False for one that only a later version has.</summary>
    public bool HasDeleted(uint index) =>
        index != 0 && index <= LastIndexId && !Indexes.Any(one => one.Id == index && one.Status != IndexStatus.Deleting);

    /// <summary>Returns the part of the definition that the partitions store.</summary>
    public TableDefinition ToSchema() => new(Id, Name, Key)
    {
        SchemaVersion = SchemaVersion,
        LastIndexId = LastIndexId,
        TimeToLiveAttribute = TimeToLiveAttribute,
        Stream = ActiveStream is { } stream ? stream with { Status = StreamStatus.Enabled } : null,
        Indexes =
        [
            .. Indexes.Where(index => index.Status != IndexStatus.Deleting)
                .Select(index => index with { Status = IndexStatus.Active, Settings = new Dictionary<string, string>() }),
        ],
    };
}

/// <summary>The values are part of the stored format.</summary>
internal enum TableStatus : byte
{
    Creating = 0,
    Active = 1,
    Updating = 2,
    Deleting = 3,
}
