using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client.Hosting.Caching;

/// <summary>
/// An entry of Microsoft's Redis cache: a hash with the value and both expiries, in ticks or -1. Reading it keeps the sessions
/// of an application that switches to this cache. Immutable.
/// </summary>
internal sealed record RedisProviderEntry(CacheHeader Header, ReadOnlyMemory<byte> Value)
{
    public static Invocation ReadOf(Key key) =>
        ObjectCalls.Of("HMGET", key, ObjectCalls.Word("absexp"), ObjectCalls.Word("sldexp"), ObjectCalls.Word("data"));

    /// <summary>Returns null if the hash is not such an entry.</summary>
    public static RedisProviderEntry? In(Reply reply)
    {
        if (ObjectCalls.Leaves(reply).ToList() is not [Reply.Bytes absolute, Reply.Bytes sliding, Reply.Bytes data]) return null;
        if (!ArgumentParser.TryInteger(absolute.Value, out var endTicks)) return null;
        if (!ArgumentParser.TryInteger(sliding.Value, out var slidingTicks)) return null;
        var expiresAt = endTicks < 0 ? 0 : (endTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;
        var header = new CacheHeader(expiresAt, Math.Max(0, slidingTicks) / TimeSpan.TicksPerMillisecond);
        return new RedisProviderEntry(header, data.Value);
    }
}
