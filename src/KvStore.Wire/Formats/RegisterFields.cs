using System.Collections.Immutable;
using System.Diagnostics;
using KvStore.Core.Objects;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Formats;

/// <summary>Encodes ballots, acceptor replies and the values of strong keys. Kind numbers are never reused.</summary>
internal static class RegisterFields
{
    private const int MinRecent = 3;
    private const byte WithData = 1;
    private const byte WithMemory = 2;
    private const byte WithType = 3;

    public static void Ballot(this WireWriter writer, Ballot ballot)
    {
        writer.Epoch(ballot.Epoch);
        writer.Number(ballot.Round);
        writer.Node(ballot.Node);
        writer.Number(ballot.Start);
    }

    public static Ballot Ballot(this ref WireReader reader) =>
        new(reader.Epoch(), reader.Number(), reader.Node(), (uint)reader.Number(uint.MaxValue));

    public static void Floor(this WireWriter writer, RegisterFloor floor)
    {
        writer.Ballot(floor.Ballot);
        writer.Number(floor.Version);
    }

    public static RegisterFloor Floor(this ref WireReader reader) => new(reader.Ballot(), reader.Number());

    /// <summary>
    /// Writes a value in the format that every release reads, unless it has fields that the first release lacks. Such values are
    /// written only from cluster version <see cref="ClusterVersion.Commands"/>.
    /// </summary>
    public static void Value(this WireWriter writer, RegisterValue value)
    {
        if (!value.IsPlain)
        {
            writer.Byte(value.Type == ObjectType.Bytes ? WithMemory : WithType);
            if (value.Type != ObjectType.Bytes)
                writer.Byte((byte)value.Type);
            writer.ValueAndHistory(value);
            return;
        }

        writer.Data(value.Data);
        writer.Number(value.Version);
        writer.List(value.Recent, static (target, recent) =>
        {
            target.Request(recent.Id);
            target.Number(recent.Version);
        });
    }

    public static RegisterValue Value(this ref WireReader reader)
    {
        var kind = reader.Choice(WithType);
        if (kind == WithType)
            return reader.TypedValue();
        if (kind == WithMemory)
            return reader.ValueAndHistory();
        ReadOnlyMemory<byte>? data = null;
        if (kind == WithData)
            data = reader.Bytes(WireLimits.MaxValue);
        return new RegisterValue(
            data,
            reader.Number(),
            reader.List(RegisterValue.MaxRecent, MinRecent, static (ref WireReader source) =>
                new RecentRequest(source.Request(), source.Number())));
    }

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

    public static void State(this WireWriter writer, AcceptorState<RegisterValue> state)
    {
        writer.Ballot(state.Promised);
        writer.Ballot(state.Accepted);
        writer.Flag(state.Value is not null);
        if (state.Value is not null)
            writer.Value(state.Value);
    }

    public static AcceptorState<RegisterValue> RegisterState(this ref WireReader reader)
    {
        var promised = reader.Ballot();
        var accepted = reader.Ballot();
        var value = reader.Flag() ? reader.Value() : null;
        return accepted <= promised && accepted.IsNone == (value is null)
            ? new AcceptorState<RegisterValue>(promised, accepted, value)
            : throw new WireFormatException("an acceptor's state is damaged");
    }

    public static void Reply(this WireWriter writer, AcceptorReply<RegisterValue> reply) =>
        writer.Reply(reply, static (target, value) => target.Value(value));

    public static void Reply(this WireWriter writer, AcceptorReply<Ring> reply) =>
        writer.Reply(reply, static (target, ring) => target.Enclosed(ring, RingFields.Ring));

    public static AcceptorReply<RegisterValue> RegisterReply(this ref WireReader reader) =>
        reader.Reply(static (ref WireReader source) => source.Value());

    public static AcceptorReply<Ring> RingReply(this ref WireReader reader) =>
        reader.Reply(static (ref WireReader source) => source.Enclosed(RingFields.Ring));

    /// <summary>Writes a trailing field, which earlier releases do not send.</summary>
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

    private static RegisterValue TypedValue(this ref WireReader reader)
    {
        var (type, value) = (reader.Choice<ObjectType>(), reader.ValueAndHistory());
        return type != ObjectType.Bytes && value.Data is not null
            ? value with { Type = type }
            : throw new WireFormatException("a register's type is damaged");
    }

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
            case AcceptorReply<TValue>.ReadReply holds:
                writer.Byte((byte)ReplyKind.ReadReply);
                writer.Ballot(holds.AcceptedAt);
                writer.Flag(holds.Value is not null);
                if (holds.Value is not null)
                    write(writer, holds.Value);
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
            ReplyKind.ReadReply => new AcceptorReply<TValue>.ReadReply(reader.Ballot(), reader.Flag() ? read(ref reader) : null),
            _ => throw new UnreachableException(),
        };

    private enum ReplyKind : byte
    {
        Promised = 1,
        Accepted = 2,
        Rejected = 3,
        ReadReply = 4,
    }
}
