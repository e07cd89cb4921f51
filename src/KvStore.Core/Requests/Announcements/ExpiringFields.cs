using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Announcements;

/// <summary>What is known of a hash in which fields expire. Its next expiry shows as a lower number of fields.</summary>
/// <param name="Count">At least the number of fields that a reader has last seen.</param>
/// <param name="NextAt">No field expires before this time, in milliseconds since 1970 (UTC).</param>
internal readonly record struct ExpiringFields(long Count, long NextAt)
{
    /// <summary>Reads no page, so the next expiry of a large hash is unknown. Returns null if no field has an expiry.</summary>
    public static ExpiringFields? Of(CellMap cells)
    {
        if (cells.LatestExpiry == 0) return null;
        return cells.IsLarge ? new ExpiringFields(cells.CountOf(ObjectType.Hash), NextAt: 0) : After(cells, time: 0);
    }

    /// <summary>Ignores the fields that have expired by a time. Returns null if no other has an expiry.</summary>
    /// <exception cref="CellsException">A page of a large hash could not be read.</exception>
    public static ExpiringFields? After(CellMap cells, long time) =>
        cells.LatestExpiry > time && cells.ByExpiry.FirstAfter(time) is { } next
            ? new ExpiringFields(cells.CountOf(ObjectType.Hash) - cells.ByExpiry.CountUntil(time), next)
            : null;
}

/// <summary>A state of a hash, by its <see cref="StoredVersion.Version"/>, with its expiring fields.</summary>
internal readonly record struct ExpiringHash(BucketKey Key, ulong Version, ExpiringFields Fields);
