using KvStore.Core.Objects;
using KvStore.Core.Paxos;
using KvStore.Core.Strong;
using KvStore.Wire;
using KvStore.Wire.Formats;

namespace KvStore.Upgrade.Registers;

/// <summary>A strong key of cluster versions 1 to 3, as one acceptor has accepted it. Immutable.</summary>
/// <param name="Accepted">The ballot of the value.</param>
/// <param name="Value">The value. Its version is 0 if the key was never written, or was being removed.</param>
/// <param name="VersionFloor">With version 0, the highest version that the key may have had.</param>
internal sealed record Register(Ballot Accepted, StrongValue Value, ulong VersionFloor = 0)
{
    private const byte PlainString = 1, WithExpiry = 2, WithType = 3;

    /// <summary>
    /// Returns null if the acceptor has only promised a ballot. The recent requests after the value are not read, because no
    /// request is repeated across an upgrade.
    /// </summary>
    /// <exception cref="WireFormatException">The bytes are not a register.</exception>
    public static Register? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        _ = reader.Ballot(); // the promise
        var accepted = reader.Ballot();
        if (!reader.Flag()) return null;

        var kind = reader.Choice(WithType);
        var type = kind == WithType ? reader.Choice<ObjectType>() : ObjectType.Bytes;
        var isPlain = kind < WithExpiry;
        var exists = isPlain ? kind == PlainString : reader.Flag();
        var data = exists ? reader.Bytes(WireLimits.MaxValue) : default;
        var version = reader.Number();
        var expiresAt = isPlain ? 0 : (long)reader.Number(long.MaxValue);
        var floor = isPlain || version > 0 ? 0 : reader.Number();
        if (type == ObjectType.Bytes) return new Register(accepted, new StrongValue(version, exists, data, expiresAt), floor);
        return MembersCodec.TryDecode(type, data, out var members)
            ? new Register(accepted, new StrongValue(version, Exists: true, ExpiresAt: expiresAt) { Members = members })
            : throw new WireFormatException("the members of a register are damaged");
    }
}
