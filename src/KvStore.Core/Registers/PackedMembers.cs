using KvStore.Core.Objects;

namespace KvStore.Core.Registers;

/// <summary>
/// A register's object, as bytes and as members. Each form is derived lazily from the other, so that a batch decodes and encodes
/// it once, however many commands it has. Owned by one batch; not thread-safe.
/// </summary>
internal sealed class PackedMembers
{
    private ReadOnlyMemory<byte>? _bytes;
    private Members? _members;

    public PackedMembers(Members members) => (Type, _members) = (members.Type, members);

    private PackedMembers(ObjectType type, ReadOnlyMemory<byte> bytes) => (Type, _bytes) = (type, bytes);

    public ObjectType Type { get; }

    public ReadOnlyMemory<byte> Bytes => _bytes ??= MembersCodec.Encode(_members!);

    /// <summary>The members; null if the bytes are damaged.</summary>
    public Members? Members => _members ??= MembersCodec.TryDecode(Type, Bytes, out var members) ? members : null;

    /// <summary>Wraps an encoded object; returns null for a string or an absent value.</summary>
    public static PackedMembers? Of(ObjectType type, ReadOnlyMemory<byte>? data) =>
        type != ObjectType.Bytes && data is { } bytes ? new(type, bytes) : null;
}
