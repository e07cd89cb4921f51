using KvStore.Core.Announcements;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>Reads what announcements need from a row of a partition's log.</summary>
internal static class RowVersion
{
    /// <summary>Returns null if the row is not the record of a strong key.</summary>
    public static StoredVersion? Of(byte[] row, ReadOnlyMemory<byte> value)
    {
        if (BucketRows.KeyOfRecord(row) is not { } key) return null;
        try
        {
            var content = StrongRecord.Decode(value).Value;
            return new StoredVersion(key, content.Version, content.Exists ? content.EndsAt : 0)
            {
                Fields = content.Members is { } members ? ExpiringFields.Of(members.Cells) : null,
            };
        }
        catch (RowsUnavailableException)
        {
            // The log repairs a damaged record when it reads it.
            return new StoredVersion(key, Version: 0, ExpiresAt: 0);
        }
    }
}
