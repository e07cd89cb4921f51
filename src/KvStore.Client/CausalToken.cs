using System.Text.Json.Serialization;
using KvStore.Client.Json;

namespace KvStore.Client;

/// <summary>
/// An opaque causal context, sealed by the cluster, that identifies the versions of one key that its holder has seen. It is
/// returned with a result and passed to a later write of the same key, which supersedes exactly those versions. Immutable.
/// </summary>
public readonly struct CausalToken : IEquatable<CausalToken>
{
    /// <summary>The empty context. A write with it supersedes nothing, and becomes a sibling of any existing value.</summary>
    public static readonly CausalToken None;

    private readonly ReadOnlyMemory<byte> _bytes;

    [JsonConstructor, Newtonsoft.Json.JsonConstructor]
    private CausalToken(ReadOnlyMemory<byte> bytes, bool sawNothing = false)
    {
        _bytes = bytes;
        SawNothing = sawNothing;
    }

    /// <summary>Whether the context is empty.</summary>
    public bool IsNone => _bytes.IsEmpty;

    /// <summary>The token's bytes, for storing it or passing it to another program.</summary>
    [Newtonsoft.Json.JsonConverter(typeof(NewtonsoftBytesConverter))]
    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Whether it is the empty context of a result, as opposed to an omitted one. A delete tells them apart.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [Newtonsoft.Json.JsonProperty(DefaultValueHandling = Newtonsoft.Json.DefaultValueHandling.Ignore)]
    internal bool SawNothing { get; }

    /// <summary>The same token, which does not count as omitted if it is empty.</summary>
    internal CausalToken AsGiven => new(_bytes, sawNothing: IsNone);

    /// <summary>Recreates a token from its bytes. The node that receives it validates it.</summary>
    public static CausalToken FromBytes(ReadOnlyMemory<byte> bytes) => new(bytes);

    /// <summary>Returns whether both tokens have the same bytes.</summary>
    public static bool operator ==(CausalToken left, CausalToken right) => left.Equals(right);

    /// <summary>Returns whether the tokens have different bytes.</summary>
    public static bool operator !=(CausalToken left, CausalToken right) => !left.Equals(right);

    /// <summary>Returns whether both tokens have the same bytes.</summary>
    public bool Equals(CausalToken other) => _bytes.Span.SequenceEqual(other._bytes.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is CausalToken other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(_bytes.Span);
        return hash.ToHashCode();
    }

    /// <summary>Returns the token in Base64url; empty for <see cref="None"/>.</summary>
    public override string ToString() => System.Buffers.Text.Base64Url.EncodeToString(_bytes.Span);
}
