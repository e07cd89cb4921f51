using System.Diagnostics;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Formats;

/// <summary>The requests on strong keys and their replies: numbers 53 and 54.</summary>
internal static class StrongKeyFormats
{
    public static readonly MessageFormat[] All =
    [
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
                if (message.ReplyLimit > 0 || message.HasRelativeExpiry) writer.Count(message.ReplyLimit);
                if (message.HasRelativeExpiry) writer.Flag(true);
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
                var isRelative = reader.HasMore && reader.Flag();
                if (expiresAt == 0) return message;
                return message with { Command = message.Command with { ExpiresAt = expiresAt }, HasRelativeExpiry = isRelative };
            }),
        new MessageFormat<ClientProtocol.StrongKeyDone>(
            54,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                Write(writer, message.Outcome);
            },
            static (ref WireReader reader) => new(reader.Request(), ReadOutcome(ref reader))),
    ];

    private static void Write(WireWriter writer, StrongOperation command)
    {
        switch (command)
        {
            case StrongOperation.Get:
                writer.Byte((byte)CommandKind.Get);
                break;
            case StrongOperation.Put put:
                writer.Byte((byte)CommandKind.Put);
                writer.Bytes(put.Data.Span);
                break;
            case StrongOperation.Delete:
                writer.Byte((byte)CommandKind.Delete);
                break;
            case StrongOperation.CompareAndSet set:
                writer.Byte((byte)CommandKind.CompareAndSet);
                Write(writer, set.Expected);
                writer.Data(set.Data);
                break;
            default:
                throw new ArgumentException($"{command.GetType().Name} is not a client command", nameof(command));
        }
    }

    private static StrongOperation ReadCommand(ref WireReader reader) => reader.Choice<CommandKind>() switch
    {
        CommandKind.Get => new StrongOperation.Get(),
        CommandKind.Put => new StrongOperation.Put(reader.Bytes(WireLimits.MaxValue)),
        CommandKind.Delete => new StrongOperation.Delete(),
        CommandKind.CompareAndSet => new StrongOperation.CompareAndSet(ReadExpectation(ref reader), reader.Data()),
        _ => throw new UnreachableException(),
    };

    private static void Write(WireWriter writer, StrongExpectation expected)
    {
        switch (expected)
        {
            case StrongExpectation.IsAbsent:
                writer.Byte((byte)ExpectationKind.IsAbsent);
                break;
            case StrongExpectation.HasVersion version:
                writer.Byte((byte)ExpectationKind.HasVersion);
                writer.Number(version.Version);
                break;
            case StrongExpectation.HasData data:
                writer.Byte((byte)ExpectationKind.HasData);
                writer.Bytes(data.Data.Span);
                break;
        }
    }

    private static StrongExpectation ReadExpectation(ref WireReader reader) => reader.Choice<ExpectationKind>() switch
    {
        ExpectationKind.IsAbsent => new StrongExpectation.IsAbsent(),
        ExpectationKind.HasVersion => new StrongExpectation.HasVersion(reader.Number()),
        ExpectationKind.HasData => new StrongExpectation.HasData(reader.Bytes(WireLimits.MaxValue)),
        _ => throw new UnreachableException(),
    };

    private static void Write(WireWriter writer, StrongOutcome outcome)
    {
        switch (outcome)
        {
            case StrongOutcome.Done done:
                writer.Byte((byte)OutcomeKind.Done);
                writer.Versioned(done.Value);
                writer.Number(done.Version);
                break;
            case StrongOutcome.Mismatch mismatch:
                writer.Byte((byte)OutcomeKind.Mismatch);
                writer.Versioned(mismatch.Value);
                break;
            case StrongOutcome.NotDone notDone:
                writer.Byte((byte)OutcomeKind.NotDone);
                writer.Byte((byte)notDone.Reason);
                break;
            case StrongOutcome.Unknown unknown:
                writer.Byte((byte)OutcomeKind.Unknown);
                writer.Byte((byte)unknown.Reason);
                break;
        }
    }

    private static StrongOutcome ReadOutcome(ref WireReader reader) => reader.Choice<OutcomeKind>() switch
    {
        OutcomeKind.Done => new StrongOutcome.Done(reader.Versioned(), reader.Number()),
        OutcomeKind.Mismatch => new StrongOutcome.Mismatch(reader.Versioned()),
        OutcomeKind.NotDone => new StrongOutcome.NotDone(ReadFailure(ref reader)),
        OutcomeKind.Unknown => new StrongOutcome.Unknown(ReadFailure(ref reader)),
        _ => throw new UnreachableException(),
    };

    /// <summary>The last field is an empty list, which clients expect.</summary>
    private static void Versioned(this WireWriter writer, VersionedData value)
    {
        writer.Data(value.Data);
        writer.Number(value.Version);
        writer.Count(0);
    }

    private static VersionedData Versioned(this ref WireReader reader)
    {
        var value = new VersionedData(reader.Data(), reader.Number());
        _ = reader.Count(0);
        return value;
    }

    private static StrongFailure ReadFailure(ref WireReader reader) =>
        reader.Choice<StrongFailure>();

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
