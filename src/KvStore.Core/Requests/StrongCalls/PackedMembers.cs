using KvStore.Core.Objects;

namespace KvStore.Core.StrongCalls;

/// <summary>A register's object, which is decoded on first use. Not thread-safe.</summary>
internal sealed class PackedMembers
{
    private Members? _members;

    private PackedMembers(ObjectType type, ReadOnlyMemory<byte> bytes) => (Type, Bytes) = (type, bytes);

    public ObjectType Type { get; }

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The members; null if the bytes are damaged.</summary>
    public Members? Members => _members ??= MembersCodec.TryDecode(Type, Bytes, out var members) ? members : null;

    /// <summary>Wraps an encoded object; returns null for a string or an absent value.</summary>
    public static PackedMembers? Of(ObjectType type, ReadOnlyMemory<byte>? data) =>
        type != ObjectType.Bytes && data is { } bytes ? new(type, bytes) : null;
}
