using KvStore.Core.Clocks;
using KvStore.Core.Objects;

namespace KvStore.Core.Registers;

/// <summary>
/// A request's operation on a register. It is a pure function, because it may run again on a different value after a lost round.
/// Immutable and thread-safe.
/// </summary>
internal interface IRegisterFunction
{
    bool IsRead { get; }

    /// <summary>The lowest version that any attempt can have produced.</summary>
    ulong EarliestVersion { get; }

    /// <summary>Computes the change and the reply. The content has not expired.</summary>
    RegisterDecision Decide(in RegisterContent content, RegisterContext context);

    /// <summary>Returns the reply for a request that an earlier attempt has already applied.</summary>
    object ReplyToRetry(RecentRequest recorded);
}

/// <summary>A register's content, without its request history.</summary>
/// <param name="Data">The bytes, or null when the key is absent.</param>
/// <param name="ExpiresAt">The expiry, in milliseconds since 1970 (UTC); 0 for never.</param>
/// <param name="Version">Increases with each change.</param>
/// <param name="Floor">See <see cref="RegisterValue.Floor"/>.</param>
internal readonly record struct RegisterContent(ReadOnlyMemory<byte>? Data, long ExpiresAt, ulong Version, ulong Floor = 0)
{
    private readonly ReadOnlyMemory<byte>? _data = Data;

    /// <summary>A string, an object as <see cref="MembersCodec"/> writes it, or null when the key is absent.</summary>
    public ReadOnlyMemory<byte>? Data => Packed?.Bytes ?? _data;

    /// <summary>The object, if the register holds one.</summary>
    public PackedMembers? Packed { get; init; }

    public ObjectType Type => Packed?.Type ?? ObjectType.Bytes;

    /// <summary>The version that the next change gets.</summary>
    public ulong NextVersion => Math.Max(Version, Floor) + 1;
}

/// <summary>The inputs of a register function other than the register.</summary>
/// <param name="Wall">The time, in milliseconds since 1970 (UTC); the same for the whole batch.</param>
/// <param name="Random">A random number, different for each request of a batch.</param>
/// <param name="Majority">The time that the other primaries' clocks have reached.</param>
internal readonly record struct RegisterContext(long Wall, ulong Random, MajorityTime Majority = default);

/// <summary>The result of a register function.</summary>
/// <param name="Changes">Whether the register changes; if not, the new data and expiry are ignored.</param>
/// <param name="Data">The new bytes; null for absent.</param>
/// <param name="ExpiresAt">The new expiry; 0 for never.</param>
/// <param name="Answer">The reply to the requester.</param>
/// <param name="EncodedReply">The encoded reply, kept for retries.</param>
internal readonly record struct RegisterDecision(
    bool Changes, ReadOnlyMemory<byte>? Data, long ExpiresAt, object Answer, ReadOnlyMemory<byte> EncodedReply = default)
{
    /// <summary>The version that the change gets if it is higher than the next one.</summary>
    public ulong MinVersion { get; init; }

    /// <summary>The type of <see cref="Data"/>.</summary>
    public ObjectType Type { get; init; }

    /// <summary>An object in place of <see cref="Data"/> and <see cref="Type"/>.</summary>
    public PackedMembers? Packed { get; init; }

    /// <summary>Returns a decision that only replies.</summary>
    public static RegisterDecision NoChange(object answer, ReadOnlyMemory<byte> encodedReply = default) =>
        new(false, null, 0, answer, encodedReply);
}
