using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Transfer.Sources;

/// <summary>The content of a key of Redis, or the reason why no cluster can store it. The default is an absent key.</summary>
internal readonly record struct SourceValue(KeyValue Value, string? Refusal = null)
{
    /// <summary>A collection is held in memory, and is written to the shadow copy in one batch.</summary>
    public const long MaxCollectionBytes = 256L << 20;

    /// <summary>Reads a value of a snapshot.</summary>
    public static SourceValue Of(RdbValue read, long expiresAt)
    {
        var members = new List<Member>();
        var bytes = 0L;
        foreach (var member in read.Members)
        {
            bytes += member.Name.Length + member.Value.Length;
            if (bytes > MaxCollectionBytes) return new(default, TooLarge(read.Type));
            members.Add(read.Type == ObjectType.List ? member with { Name = ListPosition.Of(members.Count, random: 0) } : member);
        }
        if (read.Refusal is { } refusal) return new(default, refusal);
        if (read.Type == ObjectType.Bytes) return Of(KeyValue.Value(read.Bytes, expiresAt));
        if (members.Count == 0) return default;
        members.Sort(static (a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span));
        return Of(KeyValue.Of(Members.OfSorted(read.Type, members), expiresAt));
    }

    /// <summary>Reads the payload of DUMP or RESTORE.</summary>
    public static SourceValue OfPayload(ReadOnlyMemory<byte> payload, long expiresAt)
    {
        try
        {
            return Of(Payload.Open(payload), expiresAt);
        }
        catch (RdbFormatException)
        {
            return new SourceValue(default, "Its DUMP is damaged, or has an unknown format.");
        }
    }

    /// <summary>Checks a value against the limits.</summary>
    public static SourceValue Of(KeyValue value)
    {
        var longest = value.Members?.Longest ?? value.Bytes.Length;
        if (longest > RestoreBatch.MaxValueBytes)
            return new(default, $"A value has {longest:N0} bytes, and the limit is {RestoreBatch.MaxValueBytes:N0}.");
        return new SourceValue(value);
    }

    /// <summary>Returns the reason why no cluster can store a key of this name, or null.</summary>
    public static string? RefusalOfName(ReadOnlyMemory<byte> name)
    {
        if (!Key.TryCreate(name, out _, out var wrong)) return wrong;
        return StagingKeys.Contains(name.Span) ? $"The key cannot be written: {StagingKeys.Refusal}." : null;
    }

    private static string TooLarge(ObjectType type) =>
        $"The {type.Name()} has more than {MaxCollectionBytes:N0} bytes. Import it from an RDB file.";
}
