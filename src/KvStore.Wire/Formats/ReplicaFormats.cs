using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>
/// Messages between a coordinator and replicas, and among the replicas of a partition: numbers 1 to 5, 11 to 27, 38 and 39.
/// </summary>
internal static class ReplicaFormats
{
    public static readonly MessageFormat[] All = [.. Data(), .. Moves(), .. Healing(), .. Retiring(), .. Closing()];

    private static IEnumerable<MessageFormat> Data() =>
    [
        new MessageFormat<ReplicaProtocol.StoreReplica>(1, WriteStore, ReadStore),
        new MessageFormat<ReplicaProtocol.ReadReplica>(
            2,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Budget(message.Budget);
                writer.LaterRequests(message.Repeats);
                var hasFlags = message.OmitsValues || message.IsInspection;
                var hasLimit = message.MaxBytes > 0 || hasFlags;
                var hasRequest = !message.RepeatedWrite.IsNone || hasLimit;
                if (!message.Term.IsNone || hasRequest) writer.Term(message.Term);
                if (hasRequest) writer.Request(message.RepeatedWrite);
                if (hasLimit) writer.Count(message.MaxBytes);
                if (hasFlags) writer.Flag(message.OmitsValues);
                if (message.IsInspection) writer.Flag(true);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Key(), reader.Budget())
            {
                Repeats = reader.LaterRequests(),
                Term = reader.LaterTerm(),
                RepeatedWrite = reader.HasMore ? reader.Request() : default,
                MaxBytes = reader.HasMore ? reader.Count(int.MaxValue) : 0,
                OmitsValues = reader.HasMore && reader.Flag(),
                IsInspection = reader.HasMore && reader.Flag(),
            }),
        new MessageFormat<ReplicaProtocol.ReplicaStored>(
            3,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Flag(message.Durable);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Flag())) { CopiesBytes = true },
        new MessageFormat<ReplicaProtocol.ReplicaRead>(4, WriteRead, ReadRead),
        new MessageFormat<ReplicaProtocol.ReplicaRefused>(
            5,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Byte((byte)message.Refusal);
                writer.Epoch(message.Epoch);
                if (message.Bytes > 0) writer.Count(message.Bytes);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Choice<Refusal>(), reader.Epoch())
            {
                Bytes = reader.HasMore ? reader.Count(int.MaxValue) : 0,
            }),
    ];

    private static IEnumerable<MessageFormat> Moves() =>
    [
        new MessageFormat<ReplicaProtocol.FenceReplica>(
            11,
            static (writer, message) => Write(writer, message.Epoch, message.Partition),
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition())),
        new MessageFormat<ReplicaProtocol.ReplicaFenced>(
            12,
            static (writer, message) => Write(writer, message.Node, message.Partition, message.Epoch),
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Epoch())),
        new MessageFormat<ReplicaProtocol.PrepareImage>(
            17,
            static (writer, message) => Write(writer, message.Epoch, message.Partition, message.Sources),
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), Sources(ref reader))),
        new MessageFormat<ReplicaProtocol.ImagePrepared>(
            18,
            static (writer, message) => Write(writer, message.Node, message.Partition, message.Epoch),
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Epoch())),
        new MessageFormat<ReplicaProtocol.FillReplica>(
            13,
            static (writer, message) => Write(writer, message.Epoch, message.Partition, message.Sources),
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), Sources(ref reader))),
        new MessageFormat<ReplicaProtocol.ReplicaFilled>(
            14,
            static (writer, message) => Write(writer, message.Node, message.Partition, message.Epoch),
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Epoch())),
        new MessageFormat<ReplicaProtocol.MoveStrongData>(
            15,
            static (writer, message) => Write(writer, message.Epoch, message.Partition),
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition())),
        new MessageFormat<ReplicaProtocol.StrongDataMoved>(
            16,
            static (writer, message) => Write(writer, message.Node, message.Partition, message.Epoch),
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Epoch())),
    ];

    private static IEnumerable<MessageFormat> Healing() =>
    [
        new MessageFormat<ReplicaProtocol.ExchangeStep>(
            20,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Partition(message.Partition);
                writer.Number(message.Session);
                writer.Exchange(message.Step);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Number(), reader.Exchange())),
        new MessageFormat<ReplicaProtocol.AskReap>(
            21,
            static (writer, message) =>
            {
                Write(writer, message.Epoch, message.Partition);
                writer.List(message.Keys, static (target, entry) => target.KeyHash(entry));
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.KeyHashes())),
        new MessageFormat<ReplicaProtocol.ReapAgreed>(
            22,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
                writer.List(message.Keys, static (target, key) => target.Key(key));
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Keys())),
        new MessageFormat<ReplicaProtocol.CommitReap>(
            23,
            static (writer, message) =>
            {
                Write(writer, message.Epoch, message.Partition);
                writer.List(message.Keys, static (target, entry) => target.KeyHash(entry));
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.KeyHashes())),
    ];

    private static IEnumerable<MessageFormat> Retiring() =>
    [
        new MessageFormat<ReplicaProtocol.AskSeen>(
            24,
            static (writer, message) => Write(writer, message.Epoch, message.Partition),
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition())),
        new MessageFormat<ReplicaProtocol.SeenReply>(
            25,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
                writer.Incarnation(message.PrimaryIncarnation);
                writer.Vector(message.Seen);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Incarnation(), reader.Vector())),
        new MessageFormat<ReplicaProtocol.AdoptOrigins>(
            26,
            static (writer, message) =>
            {
                Write(writer, message.Epoch, message.Partition);
                writer.Incarnation(message.PrimaryIncarnation);
                writer.Vector(message.Origins);
            },
            static (ref WireReader reader) => new(reader.Epoch(), reader.Partition(), reader.Incarnation(), reader.Vector())),
        new MessageFormat<ReplicaProtocol.OriginsAdopted>(
            27,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition())),
    ];

    private static IEnumerable<MessageFormat> Closing() =>
    [
        new MessageFormat<ReplicaProtocol.AskClose>(
            38,
            static (writer, message) =>
            {
                Write(writer, message.Epoch, message.Partition);
                writer.List(message.Incarnations, static (target, incarnation) => target.Incarnation(incarnation));
            },
            static (ref WireReader reader) => new(
                reader.Epoch(), reader.Partition(),
                reader.List(WireLimits.MaxList, NodeId.Size + 1, static (ref WireReader source) => source.Incarnation()))),
        new MessageFormat<ReplicaProtocol.CloseConfirmed>(
            39,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Flag(message.Current is not null);
                if (message.Current is { } current) writer.Incarnation(current);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Flag() ? reader.Incarnation() : null)),
    ];

    private static void Write(WireWriter writer, RingEpoch epoch, PartitionId partition)
    {
        writer.Epoch(epoch);
        writer.Partition(partition);
    }

    private static void Write(WireWriter writer, NodeId node, PartitionId partition, RingEpoch epoch)
    {
        writer.Node(node);
        writer.Partition(partition);
        writer.Epoch(epoch);
    }

    public static void WriteStore(WireWriter writer, ReplicaProtocol.StoreReplica message)
    {
        writer.Epoch(message.Epoch);
        writer.Partition(message.Partition);
        writer.Key(message.Key);
        writer.State(message.Set);
        writer.NodeOrNone(message.FallbackFor);
        writer.Budget(message.Budget);
        writer.LaterReplies(message.Answers);
        writer.KeyStates(message.Others.IsEmpty ? Array.Empty<KeyState>() : message.Others);
        writer.Flag(message.OnlyRemoves);
        if (!message.Term.IsNone || !message.ReadClocks.IsEmpty) writer.Term(message.Term);
        if (!message.ReadClocks.IsEmpty) writer.List(message.ReadClocks, static (target, clock) => target.Vector(clock));
        if (message.LacksValue) writer.Flag(true);
    }

    public static ReplicaProtocol.StoreReplica ReadStore(ref WireReader reader)
    {
        var epoch = reader.Epoch();
        var partition = reader.Partition();
        var key = reader.Key();
        var state = reader.State();
        var fallbackFor = reader.NodeOrNone();
        var budget = reader.Budget();
        if (!reader.HasMore) return new(epoch, partition, key, state, fallbackFor, budget);
        var answers = reader.LaterReplies();
        var others = reader.KeyStates();
        var onlyRemoves = reader.HasMore && reader.Flag();
        if (!others.IsEmpty && others.Select(static other => other.Key).Append(key).Distinct().Count() <= others.Length)
            throw new WireFormatException("A key is stored twice in one batch.");
        var term = reader.LaterTerm();
        var clocks = reader.HasMore ? reader.List(1 + others.Length, 1, static (ref WireReader source) => source.Vector()) : [];
        if (!clocks.IsEmpty && clocks.Length <= others.Length)
            throw new WireFormatException("A conditional store needs a clock for each key.");
        var lacksValue = reader.HasMore && reader.Flag();
        if (lacksValue && (clocks.IsEmpty || !others.IsEmpty))
            throw new WireFormatException("Only a conditional store of one key can lack its value.");
        return new(epoch, partition, key, state, fallbackFor, budget)
        {
            Answers = answers, Others = others, OnlyRemoves = onlyRemoves, Term = term, ReadClocks = clocks,
            LacksValue = lacksValue,
        };
    }

    private static void WriteRead(WireWriter writer, ReplicaProtocol.ReplicaRead message)
    {
        writer.Node(message.Node);
        writer.Byte((byte)message.Answer.Kind);
        writer.Flag(message.Answer.Provisional);
        writer.State(message.Answer.Set);
        writer.LaterReplies(message.Answers);
        var hasV5Fields = message.EarlierDot is not null || message.ConflictAge is not null;
        var hasMore = !message.Answer.ReservedBy.IsEmpty || hasV5Fields;
        if (message.IntactFor > TimeSpan.Zero || hasMore) writer.Duration(message.IntactFor);
        if (hasMore) writer.List(message.Answer.ReservedBy, static (target, record) => target.Key(record));
        if (hasV5Fields) writer.Flag(message.EarlierDot is not null);
        if (message.EarlierDot is { } dot) writer.Dot(dot);
        if (message.ConflictAge is not { } age) return;
        writer.Flag(true);
        writer.Duration(age);
    }

    private static ReplicaProtocol.ReplicaRead ReadRead(ref WireReader reader)
    {
        var node = reader.Node();
        var kind = reader.Choice<ReadReplyKind>();
        var provisional = reader.Flag();
        var state = reader.State();
        var answers = reader.LaterReplies();
        var intactFor = reader.HasMore ? reader.Duration() : TimeSpan.Zero;
        return new(node, new ReadReply(kind, state, provisional) { ReservedBy = reader.HasMore ? reader.Keys() : [] })
        {
            Answers = answers, IntactFor = intactFor, EarlierDot = reader.HasMore && reader.Flag() ? reader.Dot() : null,
            ConflictAge = reader.HasMore && reader.Flag() ? reader.Duration() : null,
        };
    }

    private static void Write(WireWriter writer, RingEpoch epoch, PartitionId partition, ImmutableArray<NodeId> sources)
    {
        Write(writer, epoch, partition);
        writer.List(sources, static (target, node) => target.Node(node));
    }

    private static ImmutableArray<NodeId> Sources(ref WireReader reader) =>
        reader.List(Quorum.MaxN, NodeId.Size, static (ref WireReader source) => source.Node());
}
