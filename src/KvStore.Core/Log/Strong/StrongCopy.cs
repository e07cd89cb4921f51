using KvStore.Core.Binary;
using KvStore.Core.Objects;

namespace KvStore.Core.Strong;

/// <summary>A summary of one node's copy of a strong key, for operators.</summary>
/// <param name="Version">The key's version.</param>
/// <param name="Type">The type of its value; null for a tombstone.</param>
/// <param name="Bytes">The size of the value.</param>
/// <param name="Members">The number of members of a collection.</param>
/// <param name="Hash">The hash of a string.</param>
/// <param name="Start">The first bytes of a string.</param>
/// <param name="ChangedAt">The time of the last change, in milliseconds since 1970 (UTC); 0 if it is unknown.</param>
/// <param name="ExpiresAt">The expiry; 0 for never.</param>
internal sealed record StrongCopy(
    ulong Version, ObjectType? Type, long Bytes, long Members, ulong Hash, ReadOnlyMemory<byte> Start, long ChangedAt,
    long ExpiresAt)
{
    public const int MaxStartBytes = 1024;

    public static StrongCopy Of(StrongValue value, long changedAt) => new(
        value.Version, value.Exists ? value.Type : null, value.Size, value.Members?.Count ?? 0, StableHash.Of(value.Bytes.Span),
        value.Bytes[..Math.Min(value.Bytes.Length, MaxStartBytes)], changedAt, value.ExpiresAt);

    /// <summary>Returns a value that is equal for equal copies. After a fork, one version can have different contents.</summary>
    public static StrongCopy? ContentOf(StrongCopy? copy) => copy is { Version: > 0 } ? copy with { Start = default } : null;
}
