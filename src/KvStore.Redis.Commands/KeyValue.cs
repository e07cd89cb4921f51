using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.StrongCalls;

namespace KvStore.Redis.Commands;

/// <summary>A key's state as commands see it: one value, or none.</summary>
/// <param name="Exists">Whether the key has a value.</param>
/// <param name="Bytes">The value of a string.</param>
/// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Version">Increases with each change of a strong key, including deletes. Unused for other keys.</param>
internal readonly record struct KeyValue(bool Exists, ReadOnlyMemory<byte> Bytes, long ExpiresAt, ulong Version = 0)
{
    public static readonly KeyValue Nothing;

    /// <summary>The value's type. Only a string has <see cref="Bytes"/>.</summary>
    public ObjectType Type { get; init; }

    /// <summary>
    /// The members of a non-string value, at least one. May be null unless the command updates its key, or its
    /// <see cref="KeyCommand.ReadsMembers"/> is true.
    /// </summary>
    public Members? Members { get; init; }

    /// <summary>The length of a string that was read without its bytes, for <see cref="KeyCommand.IgnoresValue"/>.</summary>
    public int OmittedBytes { get; init; }

    /// <summary>Whether the current batch has replaced the string, and by how much it has incremented it.</summary>
    public ValueHistory History { get; init; }

    /// <summary>The other visible siblings of a string, which only a move or a copy uses; null if it has none.</summary>
    public EarlierSiblings? Earlier { get; init; }

    /// <summary>Outside strong buckets, a number that differs after each change of the key, or 0 if nothing is stored.</summary>
    public ulong Stamp { get; init; }

    /// <summary>
    /// A number that differs after the collection is replaced or rearranged, or 0 if it is unknown. Changes of single members of
    /// a large collection keep it.
    /// </summary>
    public ulong CollectionId { get; init; }

    /// <summary>Whether it is a collection that a restore or an import has written only in part.</summary>
    public bool IsPartlyRestored { get; init; }

    /// <summary>Whether a key without a value has an earlier sibling, which only readers of all siblings still see.</summary>
    public bool HasHiddenValue { get; init; }

    /// <summary>Whether a key without a value still stores an expired one, which a reader with a slow clock sees.</summary>
    public bool HasExpiredValue { get; init; }

    /// <summary>
    /// Whether a command has just created or replaced the value without an expiry. It gets its bucket's default time to live when
    /// it is stored.
    /// </summary>
    public bool AwaitsDefaultExpiry { get; init; }

    /// <summary>Whether the key has a value without an expiry, and stays so in a bucket with a default time to live.</summary>
    public bool IsPermanent => Exists && ExpiresAt == 0 && !AwaitsDefaultExpiry;

    /// <summary>Whether a delete must write, because some reader could otherwise see a value afterwards.</summary>
    public bool MayBeSeen => Exists || HasHiddenValue || HasExpiredValue;

    /// <summary>The highest version that a strong key now at version 0 may have had before it was reaped.</summary>
    public ulong Floor { get; init; }

    /// <summary>The version after the next change.</summary>
    public ulong NextVersion => Math.Max(Version, Floor) + 1;

    /// <summary>The value, or null if there is none.</summary>
    public ReadOnlyMemory<byte>? BytesOrNull =>
        Exists ? Bytes : default(ReadOnlyMemory<byte>?); // a null literal would be converted to an empty value

    public static KeyValue Value(ReadOnlyMemory<byte> bytes, long expiresAt = 0) => new(true, bytes, expiresAt);

    public static KeyValue Of(Members members, long expiresAt = 0) =>
        new(true, default, expiresAt) { Type = members.Type, Members = members };

    /// <summary>Returns the value of a strong key.</summary>
    public static KeyValue Of(VersionedData value) =>
        new(value.Data is not null, value.Data ?? default, ExpiresAt: 0, value.Version);

    /// <summary>Returns the value of an eventually consistent key, the latest of its siblings, unless that has expired.</summary>
    /// <param name="state">The key's stored state.</param>
    /// <param name="policy">The bucket's conflict policy.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    /// <param name="hidden">The number of other visible siblings.</param>
    public static KeyValue Of(SiblingSet state, ConflictPolicy policy, long now, out int hidden)
    {
        if (SiblingView.LatestShown(state, policy, now, out hidden) is not { } latest) return Nothing;
        if (!SiblingView.HasLatestExpired(state, now)) return Value(latest.Value, latest.ExpiresAt) with { Type = latest.Type };
        hidden++;
        return Nothing with { HasHiddenValue = true };
    }

    /// <summary>Returns whether the value, or the last field of a hash, has expired, and so is no longer visible.</summary>
    public bool IsPast(long now)
    {
        var end = ExpiryTimes.Earlier(ExpiresAt, Members?.EndsAt ?? 0);
        return end != 0 && end <= now;
    }

    /// <summary>Returns the state that commands see at a time, in which an expired value is absent.</summary>
    public KeyValue At(long now) => IsPast(now) ? Emptied() with { HasExpiredValue = true } : this;

    /// <summary>The same key without a value.</summary>
    public KeyValue Emptied() =>
        new(false, default, ExpiresAt: 0, Version) { Stamp = Stamp, Floor = Floor, History = ValueHistory.Replaced };
}
