using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.HyperLogLogs;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Sources;

/// <summary>
/// A summary of what clients see of a key, which does not depend on its encoding or on the order in which its members are read.
/// The default is that of an absent key.
/// </summary>
/// <param name="Type">The key's type.</param>
/// <param name="ExpiresAt">Its expiry in Unix milliseconds, or 0.</param>
/// <param name="Count">The number of members, of a stream's items, or of a string's siblings.</param>
/// <param name="Hash">The sum of their hashes.</param>
internal readonly record struct KeyDigest(ObjectType Type, long ExpiresAt, long Count, ulong Hash)
{
    /// <summary>Stands for a key that cannot be stored, and equals no key of a cluster.</summary>
    public static readonly KeyDigest Refused = new(ObjectType.Bytes, ExpiresAt: 0, Count: -1, Hash: 0);

    /// <summary>Stands for a collection of a cluster that was replaced during each attempt to read it.</summary>
    public static readonly KeyDigest Changing = Refused with { Count = -2 };

    /// <summary>Stands for a collection of a cluster that is written only in part.</summary>
    public static readonly KeyDigest Partial = Refused with { Count = -3 };

    public bool Exists => Count != 0;

    /// <param name="source">The value.</param>
    /// <param name="now">The time by which keys and fields have expired.</param>
    public static KeyDigest Of(SourceValue source, long now)
    {
        var (value, refusal) = source;
        if (refusal is not null) return Refused;
        if (!value.Exists) return default;
        return default(KeyDigest).With(value.Type, value.ExpiresAt, value.Bytes, value.Members?.From(0) ?? [], now);
    }

    /// <summary>Adds a sibling, or the next members.</summary>
    public KeyDigest With(FileRow row, long now) => With(row.Type, row.ExpiresAt, row.Value, row.Members, now);

    /// <summary>Describes how the digest of the cluster's key differs from this one, which is that of Redis.</summary>
    public string DifferenceTo(KeyDigest stored)
    {
        if (!stored.Exists) return "only in Redis";
        if (!Exists) return "only in KvStore";
        if (stored == Partial || stored == Changing) return "not completely written in KvStore";
        if (Type != stored.Type) return $"the type is {Type.Name()} in Redis, and {stored.Type.Name()} in KvStore";
        if (Count != stored.Count && Type == ObjectType.Bytes) return $"{stored.Count} siblings in KvStore";
        if (Count != stored.Count && Type is not (ObjectType.Stream or ObjectType.Array))
            return $"{Count:N0} members in Redis, {stored.Count:N0} in KvStore";
        if (Hash == stored.Hash) return $"{TextOf(ExpiresAt)} in Redis, {TextOf(stored.ExpiresAt)} in KvStore";
        return Type switch
        {
            ObjectType.Bytes => "the values differ",
            ObjectType.Hash => "the fields or their expiries differ",
            ObjectType.Stream => "the entries or the consumer groups differ",
            _ => "the members differ",
        };
    }

    private static string TextOf(long expiresAt) => expiresAt == 0 ? "no expiry" : $"PEXPIRETIME {expiresAt}";

    /// <summary>The bytes of a HyperLogLog depend on the server's settings, and on when it was last counted.</summary>
    private static ulong HashOfString(ReadOnlyMemory<byte> value)
    {
        if (!value.Span.StartsWith("HYLL"u8)) return StableHash.Of(value.Span);
        try
        {
            var registers = new byte[HyperLogLog.Registers];
            new HyperLogLog(KeyValue.Value(value), new WorkBudget()).MergeInto(registers);
            return StableHash.Of(registers, seed: 1);
        }
        catch (RefusedException)
        {
            return StableHash.Of(value.Span);
        }
    }

    /// <summary>
    /// Returns null for what Redis does not keep equal on its own replicas: idle consumers, and the times and counts of
    /// deliveries.
    /// </summary>
    private static ulong? HashOfItem(StreamItem? item) => item switch
    {
        StreamItem.Entry entry => StableHash.Of(entry.Value.Encoded.Span, StableHash.Of(entry.Value.Id.ToBytes())),
        StreamItem.Counters counters => StableHash.Of(counters.LastId.ToBytes()),
        StreamItem.Group group => StableHash.Of(group.LastId.ToBytes(), StableHash.Of(group.Name.Span)),
        StreamItem.Pending { Value: var entry } pending =>
            StableHash.Of(entry.Consumer.Span, StableHash.Of(entry.Id.ToBytes(), StableHash.Of(pending.GroupName.Span))),
        _ => null,
    };

    private KeyDigest With(ObjectType type, long expiresAt, ReadOnlyMemory<byte> text, IEnumerable<Member> members, long now)
    {
        if (expiresAt != 0 && expiresAt <= now) return this;
        if (type == ObjectType.Bytes) return new KeyDigest(type, expiresAt, Count + 1, unchecked(Hash + HashOfString(text)));
        var digest = this;
        foreach (var member in members)
        {
            if (!member.IsExpiredAt(now) && digest.HashOfNext(type, member) is { } hash)
                digest = new KeyDigest(type, expiresAt, digest.Count + 1, unchecked(digest.Hash + hash));
        }
        return digest;
    }

    private ulong? HashOfNext(ObjectType type, Member member) => type switch
    {
        ObjectType.Stream => HashOfItem(StreamItem.Of(member)),
        ObjectType.List => StableHash.Of(member.Value.Span, seed: (ulong)Count),

        // Adding zero turns -0 into 0, as some of Redis's encodings do.
        ObjectType.SortedSet => StableHash.Of(member.Name.Span, BitConverter.DoubleToUInt64Bits(member.Score + 0.0)),
        _ => StableHash.Of(member.Value.Span, Mix64.Fold(StableHash.Of(member.Name.Span), (ulong)member.ExpiresAt)),
    };
}
