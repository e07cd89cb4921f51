using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Backups.Restore;

/// <summary>Makes the keys of a backup permanent, for kv restore --without-expiry.</summary>
internal static class ExpiryRemoval
{
    /// <summary>A sibling that had expired at the backup's time keeps its expiry, because it only hides the others.</summary>
    public static RestoredKey Apply(RestoredKey key, long backupMilliseconds) => key with
    {
        Values = [.. key.Values.Select(value => value.IsPast(backupMilliseconds) ? value : value with { ExpiresAt = 0 })],
        Part = key.Part is { Members.Expiring: > 0 } part ? part with { Members = Permanent(part.Members) } : key.Part,
    };

    private static Members Permanent(Members fields) =>
        Members.OfSorted(fields.Type, fields.From(0).Select(one => one with { ExpiresAt = 0 }));
}
