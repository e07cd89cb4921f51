using KvStore.Core.Objects;

namespace KvStore.Core.Registers;

/// <summary>
/// A register's object as bytes and as members. Each is made of the other when it is first wanted, so that a turn reads and writes the bytes once, however
/// many commands it has. Owner: one turn; not thread-safe.
/// </summary>
public sealed class PackedMembers
{
    private ReadOnlyMemory<byte>? _bytes;
    private Members? _members;

    public PackedMembers(Members members) => (Type, _members) = (members.Type, members);

    private PackedMembers(ObjectType type, ReadOnlyMemory<byte> bytes) => (Type, _bytes) = (type, bytes);

    public ObjectType Type { get; }

    public ReadOnlyMemory<byte> Bytes => _bytes ??= MembersCodec.Encode(_members!);

    /// <summary>Null where the bytes are damaged.</summary>
    public Members? Members => _members ??= MembersCodec.TryDecode(Type, Bytes, out var members) ? members : null;

    /// <summary>Null for a string, and for nothing.</summary>
    public static PackedMembers? Of(ObjectType type, ReadOnlyMemory<byte>? data) => type != ObjectType.Bytes && data is { } bytes ? new(type, bytes) : null;
}
