using KvStore.Core.Binary;

namespace KvStore.DynamoDb.Tables.Definitions;

/// <summary>A table's latest stream.</summary>
/// <param name="CreatedAt">In milliseconds since 1970 (UTC). No other stream has the same; 0 requests a new one.</param>
/// <param name="View">The images that its records have.</param>
/// <param name="Status">Whether the partitions write records.</param>
internal sealed record StreamDefinition(long CreatedAt, StreamView View, StreamStatus Status = StreamStatus.Enabled)
{
    public static StreamDefinition Read(ref FieldReader reader) => new(
        reader.Time(), (StreamView)reader.Count((int)StreamView.NewAndOldImages),
        (StreamStatus)reader.Count((int)StreamStatus.Disabled));

    public void Write(FieldBuffer fields)
    {
        fields.Count(CreatedAt);
        fields.Count((int)View);
        fields.Count((int)Status);
    }
}

/// <summary>The values are part of the stored format.</summary>
internal enum StreamView : byte
{
    KeysOnly = 0,
    NewImage = 1,
    OldImage = 2,
    NewAndOldImages = 3,
}

/// <summary>The values are part of the stored format.</summary>
internal enum StreamStatus : byte
{
    /// <summary>Some partitions may not write records yet.</summary>
    Enabling = 0,
    Enabled = 1,
    Disabled = 2,
}
