using System.Diagnostics;
using KvStore.Core.Paxos;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Formats;

/// <summary>Messages about strong keys, between nodes and with clients: numbers 50 to 59, and 98 to 101.</summary>
internal static class RegisterFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ReplicaProtocol.PrepareRegister>(
            50,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Ballot(message.Ballot);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Key(), reader.Ballot())),
        new MessageFormat<ReplicaProtocol.AcceptRegister>(
            51,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Ballot(message.Ballot);
                writer.Value(message.Value);
                writer.LaterBallot(message.Next);
            },
            static (ref WireReader reader) =>
                new(reader.Epoch(), reader.Partition(), reader.Key(), reader.Ballot(), reader.Value())
                {
                    Next = reader.LaterBallot(),
                }),
        new MessageFormat<ReplicaProtocol.RegisterAnswered>(
            52,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Key(message.Key);
                writer.Reply(message.Reply);
                if (message.Reply is AcceptorReply<RegisterValue>.Accepted accepted)
                    writer.LaterBallot(accepted.Next);
            },
            static (ref WireReader reader) =>
            {
                var (node, key, reply) = (reader.Node(), reader.Key(), reader.RegisterReply());
                if (reply is AcceptorReply<RegisterValue>.Accepted accepted && reader.LaterBallot() is { IsNone: false } next)
                    reply = accepted with { Next = next };
                return new(node, key, reply);
            }),
        new MessageFormat<ClientProtocol.StrongKeyRequest>(
            53,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Key(message.Key);
                Write(writer, message.Command);
                writer.Budget(message.Budget);
                writer.Flag(message.IsRepeat);
                writer.Epoch(message.ForwardedAtEpoch);
                writer.Number((ulong)message.Command.ExpiresAt);
                if (message.ReplyLimit > 0) writer.Count(message.ReplyLimit);
            },
            static (ref WireReader reader) =>
            {
                var message = new ClientProtocol.StrongKeyRequest(
                    reader.Request(), reader.Key(), ReadCommand(ref reader), reader.Budget())
                {
                    IsRepeat = reader.Flag(), ForwardedAtEpoch = reader.Epoch(),
                };
                var expiresAt = reader.HasMore ? (long)reader.Number(long.MaxValue) : 0;
                message.ReplyLimit = reader.HasMore ? reader.Count(int.MaxValue) : 0;
                return expiresAt == 0 ? message : message with { Command = message.Command with { ExpiresAt = expiresAt } };
            }),
        new MessageFormat<ClientProtocol.StrongKeyDone>(
            54,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                Write(writer, message.Outcome);
            },
            static (ref WireReader reader) => new(reader.Request(), ReadOutcome(ref reader))),
        new MessageFormat<ReplicaProtocol.ReadRegister>(
            55,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Ballot(message.Known);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Key(), reader.Ballot())),
        new MessageFormat<ReplicaProtocol.ForgetRegister>(
            98,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Ballot(message.Ballot);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Key(), reader.Ballot())),
        new MessageFormat<ReplicaProtocol.RaiseFloor>(
            99,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Floor(message.Floor);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Floor())),
        new MessageFormat<ReplicaProtocol.DropRegisters>(
            100,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition())),
        new MessageFormat<ReplicaProtocol.AcceptorsDone>(
            101,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition())),
    ];

    /// <summary>Writes a trailing field, which earlier releases do not send.</summary>
    private static void LaterBallot(this WireWriter writer, Ballot ballot)
    {
        writer.Flag(!ballot.IsNone);
        if (!ballot.IsNone)
            writer.Ballot(ballot);
    }

    private static Ballot LaterBallot(this ref WireReader reader) =>
        reader.HasMore && reader.Flag() ? reader.Ballot() : Ballot.None;

    private static void Write(WireWriter writer, RegisterCommand command)
    {
        switch (command)
        {
            case RegisterCommand.Get:
                writer.Byte((byte)CommandKind.Get);
                break;
            case RegisterCommand.Put put:
                writer.Byte((byte)CommandKind.Put);
                writer.Bytes(put.Data.Span);
                break;
            case RegisterCommand.Delete:
                writer.Byte((byte)CommandKind.Delete);
                break;
            case RegisterCommand.CompareAndSet set:
                writer.Byte((byte)CommandKind.CompareAndSet);
                Write(writer, set.Expected);
                writer.Data(set.Data);
                break;
            default:
                throw new ArgumentException($"{command.GetType().Name} is not a client command", nameof(command));
        }
    }

    private static RegisterCommand ReadCommand(ref WireReader reader) => reader.Choice<CommandKind>() switch
    {
        CommandKind.Get => new RegisterCommand.Get(),
        CommandKind.Put => new RegisterCommand.Put(reader.Bytes(WireLimits.MaxValue)),
        CommandKind.Delete => new RegisterCommand.Delete(),
        CommandKind.CompareAndSet => new RegisterCommand.CompareAndSet(ReadExpectation(ref reader), reader.Data()),
        _ => throw new UnreachableException(),
    };

    private static void Write(WireWriter writer, RegisterExpectation expected)
    {
        switch (expected)
        {
            case RegisterExpectation.IsAbsent:
                writer.Byte((byte)ExpectationKind.IsAbsent);
                break;
            case RegisterExpectation.HasVersion version:
                writer.Byte((byte)ExpectationKind.HasVersion);
                writer.Number(version.Version);
                break;
            case RegisterExpectation.HasData data:
                writer.Byte((byte)ExpectationKind.HasData);
                writer.Bytes(data.Data.Span);
                break;
        }
    }

    private static RegisterExpectation ReadExpectation(ref WireReader reader) => reader.Choice<ExpectationKind>() switch
    {
        ExpectationKind.IsAbsent => new RegisterExpectation.IsAbsent(),
        ExpectationKind.HasVersion => new RegisterExpectation.HasVersion(reader.Number()),
        ExpectationKind.HasData => new RegisterExpectation.HasData(reader.Bytes(WireLimits.MaxValue)),
        _ => throw new UnreachableException(),
    };

    private static void Write(WireWriter writer, RegisterOutcome outcome)
    {
        switch (outcome)
        {
            case RegisterOutcome.Done done:
                writer.Byte((byte)OutcomeKind.Done);
                writer.Value(done.Value);
                writer.Number(done.Version);
                break;
            case RegisterOutcome.Mismatch mismatch:
                writer.Byte((byte)OutcomeKind.Mismatch);
                writer.Value(mismatch.Value);
                break;
            case RegisterOutcome.NotDone notDone:
                writer.Byte((byte)OutcomeKind.NotDone);
                writer.Byte((byte)notDone.Reason);
                break;
            case RegisterOutcome.Unknown unknown:
                writer.Byte((byte)OutcomeKind.Unknown);
                writer.Byte((byte)unknown.Reason);
                break;
        }
    }

    private static RegisterOutcome ReadOutcome(ref WireReader reader) => reader.Choice<OutcomeKind>() switch
    {
        OutcomeKind.Done => new RegisterOutcome.Done(reader.Value(), reader.Number()),
        OutcomeKind.Mismatch => new RegisterOutcome.Mismatch(reader.Value()),
        OutcomeKind.NotDone => new RegisterOutcome.NotDone(ReadFailure(ref reader)),
        OutcomeKind.Unknown => new RegisterOutcome.Unknown(ReadFailure(ref reader)),
        _ => throw new UnreachableException(),
    };

    private static RegisterFailure ReadFailure(ref WireReader reader) =>
        reader.Choice<RegisterFailure>();

    private enum CommandKind : byte
    {
        Get = 1,
        Put = 2,
        Delete = 3,
        CompareAndSet = 4,
    }

    private enum ExpectationKind : byte
    {
        IsAbsent = 1,
        HasVersion = 2,
        HasData = 3,
    }

    private enum OutcomeKind : byte
    {
        Done = 1,
        Mismatch = 2,
        NotDone = 3,
        Unknown = 4,
    }
}
