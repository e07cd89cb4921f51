using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client.Typed;

/// <summary>A write of a typed bucket. Immutable.</summary>
/// <param name="Value">The serialized value; null for a delete.</param>
/// <param name="Expiry">The expiry that the caller has given.</param>
internal readonly record struct TypedWrite(ReadOnlyMemory<byte>? Value, KeyExpiry Expiry = default)
{
    /// <inheritdoc cref="StoredValues.SiblingExpiry"/>
    public long? SiblingExpiry { get; init; }

    /// <summary>The handle's time to live.</summary>
    public TimeSpan? DefaultTimeToLive { get; init; }

    /// <summary>Returns the commands, which must run atomically.</summary>
    public Invocation[] CommandsFor(Key key)
    {
        if (Value is not { } value) return [ObjectCalls.Of("DEL", key)];

        // SET refuses a time at or before 1970. 1 has passed too.
        if (Expiry.ExpiresAt is { } time) return [SetUntil(key, value, Math.Max(1, time.ToUnixTimeMilliseconds()))];
        var life = Expiry.TimeToLive ?? DefaultTimeToLive;
        if (!Expiry.IsKept) return [ObjectCalls.Of("SET", key, [value, .. OptionFor(life)])];

        // If the latest sibling has expired, commands see no key, and KEEPTTL would drop the expiry of the sibling that was read.
        if (SiblingExpiry is 0) return [ObjectCalls.Of("SET", key, value), ObjectCalls.Of("PERSIST", key)];
        if (SiblingExpiry is { } kept) return [SetUntil(key, value, kept)];
        var keeping = ObjectCalls.Of("SET", key, value, ObjectCalls.Word("KEEPTTL"));
        if (life is null) return [keeping];

        // SET has no option that keeps an expiry and also gives one to a new key, so a missing key is created first.
        var creating = ObjectCalls.Of("SET", key, [ReadOnlyMemory<byte>.Empty, ObjectCalls.Word("NX"), .. OptionFor(life)]);
        return [creating, keeping];
    }

    /// <summary>Returns the arguments with which a command sets a time to live.</summary>
    public static ReadOnlyMemory<byte>[] OptionFor(TimeSpan? timeToLive) => timeToLive is { } life
        ? [ObjectCalls.Word("PX"), ArgumentParser.OfInteger((long)Math.Ceiling(life.TotalMilliseconds))]
        : [];

    private static Invocation SetUntil(Key key, ReadOnlyMemory<byte> value, long unixMilliseconds) =>
        ObjectCalls.Of("SET", key, value, ObjectCalls.Word("PXAT"), ArgumentParser.OfInteger(unixMilliseconds));
}
