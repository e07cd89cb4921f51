namespace KvStore.Core.PubSub;

/// <summary>The separate namespaces of subscriptions. The numbers are part of the wire format.</summary>
internal enum TopicKind : byte
{
    Channel = 0,

    /// <summary>A glob pattern. It matches channels, but not shard channels.</summary>
    Pattern = 1,

    ShardChannel = 2,
}

/// <summary>What a client subscribes to. Names are compared byte by byte.</summary>
internal readonly record struct Topic(TopicKind Kind, ReadOnlyMemory<byte> Name)
{
    /// <summary>The longest name, in bytes.</summary>
    public const int MaxNameBytes = 8192;

    public bool Equals(Topic other) => Kind == other.Kind && Name.Span.SequenceEqual(other.Name.Span);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add((byte)Kind);
        hash.AddBytes(Name.Span);
        return hash.ToHashCode();
    }
}

/// <summary>Returns whether a glob pattern matches a channel's name.</summary>
internal delegate bool PatternMatcher(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name);
