using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Replication;

namespace KvStore.Wire.Formats;

/// <summary>Messages of clients and listeners: numbers 6 to 10 and 40 to 49, except 45 and 46, which list keys.</summary>
internal static class ClientFormats
{
    /// <summary>The number of flags with which a get states that its sender reads every type of value.</summary>
    private const int TypeFlags = 3;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ClientProtocol.Get>(
            6,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Key(message.Key);
                writer.Budget(message.Budget);
                writer.QuorumOrNone(message.Quorum);
                writer.Flag(message.Monotonic);
                writer.Flag(message.WantsContext);
                for (var i = 0; i < TypeFlags; i++) writer.Flag(true);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Key(), reader.Budget())
            {
                Quorum = reader.QuorumOrNone(),
                Monotonic = reader.Flag(),
                WantsContext = reader.Flag(),
                IsFromOldClient = !ReadsAllTypes(ref reader),
            }),
        new MessageFormat<ClientProtocol.Put>(
            7,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Key(message.Key);
                writer.Data(message.Value);
                writer.Budget(message.Budget);
                writer.QuorumOrNone(message.Quorum);
                writer.Byte((byte)message.Mode);
                writer.Bytes(message.Context.Span);
                writer.Number((ulong)message.ExpiresAt);
                writer.Flag(message.WantsContext);
                writer.Epoch(message.ForwardedAtEpoch);
                writer.Flag(message.ReplacesObjects);
                if (message.SinceFirstAttempt > TimeSpan.Zero || message.HasRelativeExpiry)
                    writer.Duration(message.SinceFirstAttempt);
                if (message.HasRelativeExpiry) writer.Flag(true);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Key(), reader.Data(), reader.Budget())
            {
                Quorum = reader.QuorumOrNone(),
                Mode = reader.Choice<WriteMode>(),
                Context = reader.Bytes(WireLimits.MaxContext),
                ExpiresAt = (long)reader.Number(long.MaxValue),
                WantsContext = reader.Flag(),
                ForwardedAtEpoch = reader.Epoch(),
                ReplacesObjects = reader.HasMore && reader.Flag(),
                SinceFirstAttempt = reader.HasMore ? reader.Duration() : TimeSpan.Zero,
                HasRelativeExpiry = reader.HasMore && reader.Flag(),
            }),
        new MessageFormat<ClientProtocol.GetDone>(
            8,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Byte((byte)message.Result);
                writer.State(message.State);
                writer.Tally(message.Tally);
                writer.Bytes(message.Context.Span);
                WriteTime(writer, message.Time);
            },
            static (ref WireReader reader) => new(
                reader.Request(), reader.Choice<GetResult>(), reader.State(), reader.Tally())
            {
                Context = reader.Bytes(WireLimits.MaxContext),
                Time = ReadTime(ref reader),
            }),
        new MessageFormat<ClientProtocol.PutDone>(
            9,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Byte((byte)message.Result);
                writer.Byte((byte)message.Reason);
                writer.Byte((byte)message.Refusal);
                writer.Tally(message.Tally);
                writer.Flag(message.Dot.HasValue);
                if (message.Dot is { } dot)
                    writer.Dot(dot);
                writer.Bytes(message.Context.Span);
            },
            static (ref WireReader reader) => new(
                reader.Request(),
                reader.Choice<RequestResult>(),
                reader.Choice<PutReason>(),
                reader.Choice<Refusal>(),
                reader.Tally(),
                reader.Flag() ? reader.Dot() : null)
            {
                Context = reader.CopyOfBytes(WireLimits.MaxContext),
            }) { CopiesBytes = true },
        new MessageFormat<ClientProtocol.Busy>(
            10,
            static (writer, message) => writer.Request(message.Request),
            static (ref WireReader reader) => new(reader.Request())),
        new MessageFormat<ClientProtocol.GetRing>(
            40,
            static (writer, message) => writer.Epoch(message.Known),
            static (ref WireReader reader) => new(reader.Epoch())),
        new MessageFormat<ClientProtocol.BadRequest>(
            42,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Text(message.Text);
                writer.Mismatch(message.Mismatch);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Text()) { Mismatch = reader.Mismatch() }),
        new MessageFormat<ClientProtocol.ChangeBucket>(
            43,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.BucketChange(message.Change);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.BucketChange())),
        new MessageFormat<ClientProtocol.BucketChanged>(
            44,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Byte((byte)message.Outcome);
                writer.Text(message.Text);
                writer.Epoch(message.Epoch);
            },
            static (ref WireReader reader) => new(
                reader.Request(), reader.Choice<ClientProtocol.BucketOutcome>(), reader.Text(), reader.Epoch())),
        new MessageFormat<ClientProtocol.Addressed>(
            47,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Bytes(message.Request.Span);
            },
            static (ref WireReader reader) => new(reader.Cluster(), reader.Bytes(WireLimits.MaxMessage))),
        new MessageFormat<ClientProtocol.OtherCluster>(
            48,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Cluster(message.Cluster);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Cluster())),
        new MessageFormat<ClientProtocol.RingReply>(
            41,
            static (writer, message) =>
            {
                writer.Enclosed(message.Ring, RingFields.ClientRing);
                WriteTime(writer, message.Time);
            },
            static (ref WireReader reader) => new(reader.Enclosed(RingFields.Ring)) { Time = ReadTime(ref reader) }),
    ];

    private static void WriteTime(WireWriter writer, long time)
    {
        if (time > 0) writer.Number((ulong)time);
    }

    private static long ReadTime(ref WireReader reader) => reader.HasMore ? (long)reader.Number(long.MaxValue) : 0;

    private static bool ReadsAllTypes(ref WireReader reader)
    {
        var set = 0;
        for (var i = 0; i < TypeFlags && reader.HasMore; i++)
        {
            if (reader.Flag()) set++;
        }
        return set == TypeFlags;
    }
}
