namespace KvStore.Http.Contracts.Journals;

/// <summary>A row of <c>GET /v1/journals</c>. A count is null if it has not arrived in time.</summary>
/// <param name="State"><c>open</c>, <c>importing</c> or <c>restoring</c>.</param>
/// <param name="AllEvents">Whether the journal has an index of all events.</param>
internal sealed record JournalSummary(
    string Bucket, string State, int Slices, bool AllEvents, long? Events, long? Snapshots, long? Bytes);

/// <summary>A row of the list of persistence ids.</summary>
internal sealed record PersistenceIdSummary(string Id, long Highest, long DeletedTo, bool Purging);

/// <summary>A row of the list of tags.</summary>
internal sealed record TagSummary(string Tag, long LastOffset);

/// <summary>An event or a snapshot. Its payload is never deserialized into a type.</summary>
/// <param name="Offset">The event's offset in a tag or in the whole journal; null in the list of one id.</param>
/// <param name="Bytes">The size of the whole payload.</param>
/// <param name="Format"><c>json</c>, <c>text</c> or <c>base64</c>.</param>
internal sealed record ShownRecord(
    long? Offset, string Id, long Sequence, string Time, IReadOnlyList<string> Tags, int? Serializer, string Manifest, long Bytes,
    bool Cut, string Format, string Payload);
