using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Core.Identity;

namespace KvStore.Client.Typed;

/// <summary>A write of a typed bucket. Immutable.</summary>
/// <param name="Value">The serialized value; null for a delete.</param>
/// <param name="Expiry">The expiry that the caller has given.</param>
internal readonly record struct TypedWrite(ReadOnlyMemory<byte>? Value, KeyExpiry Expiry = default)
{
    /// <summary>Returns the commands, which must run atomically.</summary>
    /// <param name="key">The key.</param>
    /// <param name="timeToLive">The handle's time to live.</param>
    public Invocation[] CommandsFor(Key key, TimeSpan? timeToLive)
    {
        if (Value is not { } value) return [ObjectCalls.Of("DEL", key)];
        if (Expiry.ExpiresAt is { } time)
        {
            // SET refuses a time at or before 1970. 1 has passed too.
            var milliseconds = Math.Max(1, time.ToUnixTimeMilliseconds());
            return [ObjectCalls.Of("SET", key, value, ObjectCalls.Word("PXAT"), ArgumentParser.OfInteger(milliseconds))];
        }
        var life = Expiry.TimeToLive ?? timeToLive;
        if (!Expiry.IsKept) return [ObjectCalls.Of("SET", key, [value, .. OptionFor(life)])];
        var keeping = ObjectCalls.Of("SET", key, value, ObjectCalls.Word("KEEPTTL"));
        if (life is null) return [keeping];

        // SET has no option that keeps an expiry and also gives one to a new key, so a missing key is created first.
        var creating = ObjectCalls.Of("SET", key, [ReadOnlyMemory<byte>.Empty, ObjectCalls.Word("NX"), .. OptionFor(life)]);
        return [creating, keeping];
    }

    private static ReadOnlyMemory<byte>[] OptionFor(TimeSpan? timeToLive) => timeToLive is { } life
        ? [ObjectCalls.Word("PX"), ArgumentParser.OfInteger((long)Math.Ceiling(life.TotalMilliseconds))]
        : [];
}
