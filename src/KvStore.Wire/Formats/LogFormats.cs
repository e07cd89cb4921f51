using System.Diagnostics;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;

namespace KvStore.Wire.Formats;

/// <summary>The partition logs: numbers 120 to 123, 126 and 127. Kind numbers are never reused.</summary>
internal static class LogFormats
{
    private const int MaxRowKey = 8 * 1024;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<LogProtocol.LogEnvelope>(
            120,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Node(message.From);
                writer.Step(message.Message);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Node(), reader.Step())),
        new MessageFormat<LogProtocol.RelayedRequest>(
            121,
            static (writer, message) =>
            {
                writer.Enclosed(message.Request, WireCodec.WriteNumbered);
                writer.Number(message.FirstVersion);
            },
            static (ref WireReader reader) => new(reader.Enclosed(WireCodec.ReadRoutable), reader.Number())),
        .. Inspection(),
        new MessageFormat<LogProtocol.FindOldestReservation>(
            126,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                if (!message.Absent.IsEmpty) writer.List(message.Absent, static (target, node) => target.Node(node));
            },
            static (ref WireReader reader) => new(reader.Epoch())
            {
                Absent = reader.HasMore
                    ? reader.List(Ring.MaxMembers, NodeId.Size, static (ref WireReader source) => source.Node())
                    : [],
            }),
        new MessageFormat<LogProtocol.OldestReservation>(
            127,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Number((ulong)message.StartedAt);
                if (message.Silence > TimeSpan.Zero) writer.Duration(message.Silence);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Long())
            {
                Silence = reader.HasMore ? reader.Duration() : TimeSpan.Zero,
            }),
    ];

    private static IEnumerable<MessageFormat> Inspection() =>
    [
        new MessageFormat<LogProtocol.InspectKey>(
            122,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Key())),
        new MessageFormat<LogProtocol.KeyInspected>(
            123,
            static (writer, message) =>
            {
                writer.Number(message.Slot);
                writer.Flag(message.IsComplete);
                writer.Flag(message.Copy is not null);
                if (message.Copy is not { } copy) return;
                writer.Number(copy.Version);
                writer.Flag(copy.Type is not null);
                if (copy.Type is { } type) writer.Byte((byte)type);
                writer.Number((ulong)copy.Bytes);
                writer.Number((ulong)copy.Members);
                writer.Number(copy.Hash);
                writer.Bytes(copy.Start.Span);
                writer.Number((ulong)copy.ChangedAt);
                writer.Number((ulong)copy.ExpiresAt);
            },
            static (ref WireReader reader) => new(
                reader.Number(), reader.Flag(),
                reader.Flag()
                    ? new StrongCopy(
                        reader.Number(), reader.Flag() ? reader.Choice<ObjectType>() : null, reader.Long(), reader.Long(),
                        reader.Number(), reader.Bytes(StrongCopy.MaxStartBytes), reader.Long(), reader.Long())
                    : null)),
    ];

    private static void Step(this WireWriter writer, LogMessage message)
    {
        switch (message)
        {
            case LogMessage.Prepare prepare:
                writer.Vote(StepKind.Prepare, prepare.Ballot);
                break;
            case LogMessage.Promise promise:
                writer.Vote(StepKind.Promise, promise.Ballot);
                writer.Position(promise.Applied);
                writer.Ballot(promise.OpenBallot);
                writer.Flag(promise.Open is not null);
                if (promise.Open is { } open) writer.Bytes(open.Encoded.Span);
                break;
            case LogMessage.Accept accept:
                writer.Vote(StepKind.Accept, accept.Ballot);
                writer.Number(accept.Slot);
                writer.Bytes(accept.Batch.Encoded.Span);
                writer.Ballot(accept.PreviousChosenAt);
                writer.Position(accept.KeepAfter);
                break;
            case LogMessage.Accepted accepted:
                writer.Vote(StepKind.Accepted, accepted.Ballot);
                writer.Position(accepted.Applied);
                break;
            case LogMessage.Confirm confirm:
                writer.Vote(StepKind.Confirm, confirm.Ballot);
                writer.Number(confirm.Round);
                break;
            case LogMessage.Confirmed confirmed:
                writer.Vote(StepKind.Confirmed, confirmed.Ballot);
                writer.Number(confirmed.Round);
                break;
            case LogMessage.Rejected rejected:
                writer.Vote(StepKind.Rejected, rejected.Ballot);
                writer.Ballot(rejected.Promised);
                break;
            default:
                writer.RepairStep(message);
                break;
        }
    }

    private static void RepairStep(this WireWriter writer, LogMessage message)
    {
        switch (message)
        {
            case LogMessage.Commit commit:
                writer.Byte((byte)StepKind.Commit);
                writer.Number(commit.Slot);
                writer.Ballot(commit.ChosenAt);
                break;
            case LogMessage.Progress progress:
                writer.Byte((byte)StepKind.Progress);
                writer.Position(progress.Applied);
                writer.Flag(progress.IsComplete);
                break;
            case LogMessage.Fetch fetch:
                writer.Byte((byte)(fetch.AcceptsImage ? StepKind.FetchOrImage : StepKind.Fetch));
                writer.Position(fetch.After);
                writer.RowKeyOrNone(fetch.CopyFrom);
                break;
            case LogMessage.Fetched fetched:
                writer.Byte((byte)(fetched.OffersImage ? StepKind.ImageOffered : StepKind.Fetched));
                writer.Position(fetched.Start);
                writer.List([.. fetched.Batches], static (WireWriter target, LogBatch batch) => target.Bytes(batch.Encoded.Span));
                writer.Number(fetched.SourceSlot);
                writer.Flag(fetched.Page is not null);
                if (fetched.Page is not { } page) break;
                writer.Bytes(page.From);
                writer.List([.. page.Rows], static (WireWriter target, Row row) =>
                {
                    target.Bytes(row.Key);
                    target.Bytes(row.Value.Span);
                });
                writer.RowKeyOrNone(page.Next);
                break;
            case LogMessage.Retain retain:
                writer.Byte((byte)StepKind.Retain);
                writer.Position(retain.After);
                break;
            case LogMessage.Checksum checksum:
                writer.Byte((byte)StepKind.Checksum);
                writer.Number(checksum.Slot);
                writer.Number(checksum.Hash);
                break;
            case LogMessage.Standing standing:
                writer.Byte((byte)StepKind.Standing);
                writer.Epoch(standing.Epoch);
                writer.Bytes(standing.State.Encode().Span);
                writer.Flag(standing.Open is not null);
                if (standing.Open is { } open) writer.Bytes(open.Encoded.Span);
                writer.Number(standing.RefutedSlot);
                writer.Flag(standing.WantsReply);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private static LogMessage Step(this ref WireReader reader) => reader.Choice<StepKind>() switch
    {
        StepKind.Prepare => new LogMessage.Prepare(reader.Ballot()),
        StepKind.Promise =>
            new LogMessage.Promise(reader.Ballot(), reader.Position(), reader.Ballot(), reader.Flag() ? reader.Batch() : null),
        StepKind.Accept =>
            new LogMessage.Accept(reader.Ballot(), reader.Number(), reader.Batch(), reader.Ballot(), reader.Position()),
        StepKind.Accepted => new LogMessage.Accepted(reader.Ballot(), reader.Position()),
        StepKind.Confirm => new LogMessage.Confirm(reader.Ballot(), reader.Number()),
        StepKind.Confirmed => new LogMessage.Confirmed(reader.Ballot(), reader.Number()),
        StepKind.Rejected => new LogMessage.Rejected(reader.Ballot(), reader.Ballot()),
        StepKind.Commit => new LogMessage.Commit(reader.Number(), reader.Ballot()),
        StepKind.Progress => new LogMessage.Progress(reader.Position(), reader.Flag()),
        StepKind.Fetch => new LogMessage.Fetch(reader.Position(), reader.RowKeyOrNone()),
        StepKind.FetchOrImage => new LogMessage.Fetch(reader.Position(), reader.RowKeyOrNone()) { AcceptsImage = true },
        StepKind.Fetched => reader.Fetched(),
        StepKind.ImageOffered => reader.Fetched() with { OffersImage = true },
        StepKind.Retain => new LogMessage.Retain(reader.Position()),
        StepKind.Checksum => new LogMessage.Checksum(reader.Number(), reader.Number()),
        StepKind.Standing => new LogMessage.Standing(
            reader.Epoch(), reader.MemberState(), reader.Flag() ? reader.Batch() : null, reader.Number(), reader.Flag()),
        _ => throw new UnreachableException(),
    };

    private static LogMessage.Fetched Fetched(this ref WireReader reader) => new(
        reader.Position(), reader.List(WireLimits.MaxPage, itemSize: 2, static (ref WireReader source) => source.Batch()),
        reader.Number(), reader.Flag() ? reader.Page() : null);

    private static void Vote(this WireWriter writer, StepKind kind, Ballot ballot)
    {
        writer.Byte((byte)kind);
        writer.Ballot(ballot);
    }

    private static void Position(this WireWriter writer, LogPosition position)
    {
        writer.Number(position.Slot);
        writer.Number(position.Offset);
    }

    private static LogPosition Position(this ref WireReader reader) => new(reader.Number(), reader.Number());

    private static void RowKeyOrNone(this WireWriter writer, byte[]? key)
    {
        writer.Flag(key is not null);
        if (key is not null) writer.Bytes(key);
    }

    private static byte[]? RowKeyOrNone(this ref WireReader reader) => reader.Flag() ? reader.RowKey() : null;

    private static byte[] RowKey(this ref WireReader reader) => reader.Bytes(MaxRowKey).ToArray();

    private static long Long(this ref WireReader reader) => (long)reader.Number(long.MaxValue);

    /// <summary>A member keeps its open batch, which must not keep the link's whole buffer alive.</summary>
    private static LogBatch Batch(this ref WireReader reader) =>
        LogBatch.Decode(reader.Bytes(LogBatch.MaxBytes).ToArray()) ?? throw new WireFormatException("a log batch is malformed");

    private static LogState MemberState(this ref WireReader reader) =>
        LogState.Decode(reader.Bytes(2 * MaxRowKey).ToArray()) ?? throw new WireFormatException("a log's state is malformed");

    private static RowPage Page(this ref WireReader reader) => new(
        reader.RowKey(),
        reader.List(
            WireLimits.MaxPage, itemSize: 2,
            static (ref WireReader source) => new Row(source.RowKey(), source.Bytes(LogBatch.MaxBytes))),
        reader.RowKeyOrNone());

    private enum StepKind : byte
    {
        Prepare = 1,
        Promise = 2,
        Accept = 3,
        Accepted = 4,
        Confirm = 5,
        Confirmed = 6,
        Rejected = 7,
        Commit = 8,
        Progress = 9,
        Fetch = 10,
        Fetched = 11,
        Checksum = 12,
        Standing = 13,
        FetchOrImage = 14,
        ImageOffered = 15,
        Retain = 16,
    }
}
