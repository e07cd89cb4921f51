using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.StrongCalls;

/// <summary>
/// The content of one strong key. A deleted key is a tombstone, with its version and recent requests.
/// </summary>
/// <param name="Data">The bytes, or null when the key is absent.</param>
/// <param name="Version">Increases with each change; 0 before the first, and after a purge.</param>
/// <param name="Recent">The requests that made the latest changes, oldest first. Without a <see cref="History"/>, they are the
/// latest <see cref="MaxRecent"/>.</param>
internal sealed record RegisterValue(ReadOnlyMemory<byte>? Data, ulong Version, ImmutableArray<RecentRequest> Recent)
{
    /// <summary>The number of latest changes within which a retry from any sender is recognized.</summary>
    public const int MaxRecent = 64;

    /// <summary>Never written.</summary>
    public static readonly RegisterValue Absent = new(null, 0, []);

    /// <summary>
    /// The expiry, in milliseconds since 1970 (UTC); 0 for never. An expired value remains until a round deletes it.
    /// </summary>
    public long ExpiresAt { get; init; }

    /// <summary>The type of <see cref="Data"/>: a string, or an object encoded by <see cref="MembersCodec"/>.</summary>
    public ObjectType Type { get; init; }

    /// <summary>The summary of earlier requests; null in a value of the first cluster version.</summary>
    public RegisterRequestHistory? History { get; init; }

    /// <summary>While the version is 0: the highest version that the key may have had before it was purged.</summary>
    public ulong Floor { get; init; }

    /// <summary>Whether it is equivalent to no record: it has no data, version or history, and at most a floor.</summary>
    public bool IsBlank => Data is null && Version == 0 && History is null;

    /// <summary>Whether it uses only the fields of the first cluster version, and so has the original encoding.</summary>
    public bool IsPlain => ExpiresAt == 0 && History is null && Floor == 0 && Type == ObjectType.Bytes;

    /// <summary>Returns the value of a key that was never written or was purged.</summary>
    public static RegisterValue Blank(ulong floor) => floor == 0 ? Absent : Absent with { Floor = floor };
}

/// <summary>A request that changed a register, kept with its result so that a repetition changes nothing.</summary>
internal readonly record struct RecentRequest(RequestId Id, ulong Version)
{
    /// <summary>The reply, kept for retries; empty if it is not kept or can be derived from the request.</summary>
    public ReadOnlyMemory<byte> Answer { get; init; }
}
