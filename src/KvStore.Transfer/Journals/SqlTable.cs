namespace KvStore.Transfer.Journals;

/// <summary>
/// A table of Akka.Persistence.Sql. It and each column have the name of the default mapping, and then those of the mappings for
/// the earlier plugins.
/// </summary>
internal sealed record SqlTable(string[] Names, string[][] Columns)
{
    public const string Ordering = "ordering", Deleted = "deleted", Id = "persistence_id", Sequence = "sequence_number";
    public const string Created = "created", TagList = "tags", Message = "message", Identifier = "identifier";
    public const string Manifest = "manifest", Writer = "writer_uuid", State = "snapshot", Serializer = "serializer_id";
    public const string OrderingId = "ordering_id", Tag = "tag", SequenceNr = "sequence_nr";

    public static readonly SqlTable Journal = new(
        ["journal", "event_journal"],
        [
            [Ordering], [Deleted, "is_deleted"], [Id], [Sequence, SequenceNr], [Created, "created_at", "timestamp"],
            [Message, "payload"], [Identifier, Serializer], [Manifest], [Writer], [TagList],
        ]);

    public static readonly SqlTable Tags = new(["tags"], [[OrderingId], [Tag], [Id], [SequenceNr]]);

    public static readonly SqlTable Snapshots = new(
        ["snapshot", "snapshot_store"],
        [[Id], [Sequence, SequenceNr], [Created, "created_at", "timestamp"], [State, "payload"], [Serializer], [Manifest]]);

    /// <summary>The highest deleted sequence numbers, with delete-compatibility-mode.</summary>
    public static readonly SqlTable Metadata = new(["journal_metadata", "metadata"], [[Id], [Sequence, SequenceNr]]);

    public static readonly SqlTable[] All = [Journal, Tags, Snapshots, Metadata];

    public string Name => Names[0];

    public static bool IsOptional(string column) => column is Writer or TagList;
}

/// <summary>A table or a file that exists, with the actual name for the default name of each column that it has.</summary>
internal sealed record FoundTable(SqlTable Table, string Name, OrderedDictionary<string, string> Columns)
{
    public bool Has(string column) => Columns.ContainsKey(column);
}

/// <summary>The tables of one journal.</summary>
internal sealed record SqlSchema(FoundTable Journal, FoundTable? Tags, FoundTable? Snapshots, FoundTable? Metadata)
{
    public IEnumerable<FoundTable> Tables => new[] { Journal, Tags, Snapshots, Metadata }.OfType<FoundTable>();

    public string Names => string.Join(", ", Tables.Select(table => table.Name));
}
