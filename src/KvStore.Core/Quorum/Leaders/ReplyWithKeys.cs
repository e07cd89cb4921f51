using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// The cached reply of a command that has used undeclared keys. A retry names only the declared ones, but must replicate all of
/// them before it is answered.
/// </summary>
internal static class ReplyWithKeys
{
    /// <summary>No plain reply begins with this byte.</summary>
    private const byte Format = 0x7f;

    /// <summary>Omits the reply if the result would be too long for the cache, and then the keys too.</summary>
    public static ReadOnlyMemory<byte> Encode(IReadOnlyCollection<Key> undeclared, ReadOnlyMemory<byte> reply)
    {
        var fields = new FieldBuffer();
        fields.Number(Format);
        fields.Keys(undeclared);
        fields.Bytes(ReplyCache.Cacheable(reply, ReplyCache.MaxReplyBytes).Span);
        if (fields.Written.Length <= ReplyCache.MaxReplyBytes) return fields.Written;
        return reply.IsEmpty ? new[] { Format } : Encode(undeclared, reply: default);
    }

    /// <summary>Returns null if the keys were omitted. Also accepts a plain reply, which has no keys.</summary>
    public static (Key[] Undeclared, ReadOnlyMemory<byte> Reply)? Decode(ReadOnlyMemory<byte> cached)
    {
        if (cached.Span is not [Format, ..]) return ([], cached);
        var fields = new FieldReader(cached[1..]);
        var keys = fields.Keys();
        var reply = fields.Bytes();
        return fields.IsDone ? (keys, reply) : null;
    }
}
