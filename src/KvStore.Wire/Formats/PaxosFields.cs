using System.Diagnostics;
using KvStore.Core.Objects;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Formats;

/// <summary>Encodes ballots, acceptor replies and the values of strong keys. Kind numbers are never reused.</summary>
internal static class PaxosFields
{
    public static void Ballot(this WireWriter writer, Ballot ballot)
    {
        writer.Epoch(ballot.Epoch);
        writer.Number(ballot.Round);
        writer.Node(ballot.Node);
        writer.Number(ballot.Start);
    }

    public static Ballot Ballot(this ref WireReader reader) =>
        new(reader.Epoch(), reader.Number(), reader.Node(), (uint)reader.Number(uint.MaxValue));

    /// <summary>Bytes that may be absent, which is not the same as empty.</summary>
    public static void Data(this WireWriter writer, ReadOnlyMemory<byte>? data)
    {
        writer.Flag(data.HasValue);
        if (data is { } bytes)
            writer.Bytes(bytes.Span);
    }

    /// <remarks>Uses an if statement, because a conditional expression would convert null to empty bytes.</remarks>
    public static ReadOnlyMemory<byte>? Data(this ref WireReader reader)
    {
        if (!reader.Flag())
            return null;
        return reader.Bytes(WireLimits.MaxValue);
    }

    public static void Reply(this WireWriter writer, AcceptorReply<Ring> reply) =>
        writer.Reply(reply, static (target, ring) => target.Enclosed(ring, RingFields.Ring));

    public static AcceptorReply<Ring> RingReply(this ref WireReader reader) =>
        reader.Reply(static (ref WireReader source) => source.Enclosed(RingFields.Ring));

    /// <summary>Writes a trailing field.</summary>
    public static void Mismatch(this WireWriter writer, TypeMismatch? typeMismatch)
    {
        writer.Byte((byte)(typeMismatch?.Type ?? ObjectType.Bytes));
        if (typeMismatch is null)
            return;
        writer.Number(typeMismatch.Version);
        writer.Number((ulong)typeMismatch.ExpiresAt);
    }

    /// <summary>Returns null for a type added by a later release; only the message's text then describes it.</summary>
    public static TypeMismatch? Mismatch(this ref WireReader reader) =>
        reader.HasMore && (ObjectType)reader.Byte() is var type && ObjectTypes.WithCells.Contains(type)
        ? new TypeMismatch(type, reader.Number(), (long)reader.Number(long.MaxValue))
        : null;

    private static void Reply<TValue>(this WireWriter writer, AcceptorReply<TValue> reply, Action<WireWriter, TValue> write)
        where TValue : class
    {
        switch (reply)
        {
            case AcceptorReply<TValue>.Promised promised:
                writer.Byte((byte)ReplyKind.Promised);
                writer.Ballot(promised.Ballot);
                writer.Ballot(promised.AcceptedAt);
                writer.Flag(promised.Value is not null);
                if (promised.Value is not null)
                    write(writer, promised.Value);
                break;
            case AcceptorReply<TValue>.Accepted accepted:
                writer.Byte((byte)ReplyKind.Accepted);
                writer.Ballot(accepted.Ballot);
                break;
            case AcceptorReply<TValue>.Rejected rejected:
                writer.Byte((byte)ReplyKind.Rejected);
                writer.Ballot(rejected.Ballot);
                writer.Ballot(rejected.Highest);
                break;
        }
    }

    private static AcceptorReply<TValue> Reply<TValue>(this ref WireReader reader, ItemDecoder<TValue> read)
        where TValue : class => reader.Choice<ReplyKind>() switch
        {
            ReplyKind.Promised =>
                new AcceptorReply<TValue>.Promised(reader.Ballot(), reader.Ballot(), reader.Flag() ? read(ref reader) : null),
            ReplyKind.Accepted => new AcceptorReply<TValue>.Accepted(reader.Ballot()),
            ReplyKind.Rejected => new AcceptorReply<TValue>.Rejected(reader.Ballot(), reader.Ballot()),
            _ => throw new UnreachableException(),
        };

    private enum ReplyKind : byte
    {
        Promised = 1,
        Accepted = 2,
        Rejected = 3,
    }
}
