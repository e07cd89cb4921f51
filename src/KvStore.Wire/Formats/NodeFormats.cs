using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire.Formats;

/// <summary>Node-level messages: numbers 60 to 79 (69 is retired).</summary>
internal static class NodeFormats
{
    public static readonly MessageFormat[] All = [.. Handshakes(), .. Ring(), .. Transfers()];

    private static IEnumerable<MessageFormat> Handshakes() =>
    [
        new MessageFormat<NodeProtocol.Hello>(
            60,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Node(message.Node);
                writer.Number(message.DataSet);
                writer.Number(message.Start);
                writer.Number(message.Process);
                writer.Count(message.MaxClusterVersion);
                writer.Number(message.Features);
                writer.Text(message.Runtime);
                writer.LastSeen(message.LastSeen);
                if (message.SecretTag is not { } tag)
                    return;
                if (message.LastSeen is null)
                    writer.Flag(false);
                writer.Number(tag);
            },
            static (ref WireReader reader) => new(
                reader.Cluster(), reader.Node(), reader.Number(), (uint)reader.Number(uint.MaxValue), reader.Number(),
                reader.Count(ClusterVersion.Most), reader.Number(), reader.Text())
            {
                LastSeen = reader.LastSeen(),
                SecretTag = reader.HasMore ? reader.Number() : null,
            }),
        new MessageFormat<NodeProtocol.Welcome>(
            61,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Node(message.Node);
                writer.Number(message.DataSet);
                writer.Number(message.Start);
                writer.Number(message.Process);
                writer.Count(message.MaxClusterVersion);
                writer.Number(message.Features);
                writer.LastSeen(message.LastSeen);
            },
            static (ref WireReader reader) => new(
                reader.Cluster(), reader.Node(), reader.Number(), (uint)reader.Number(uint.MaxValue), reader.Number(),
                reader.Count(ClusterVersion.Most), reader.Number()) { LastSeen = reader.LastSeen() }),
        new MessageFormat<NodeProtocol.HelloRejected>(
            62,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Node(message.Node);
                writer.Number(message.Process);
                writer.Flag(message.IsPermanent);
                writer.Text(message.Reason);
                writer.LastSeen(message.LastSeen);
                if (message.DataSet == 0)
                    return;
                if (message.LastSeen is null)
                    writer.Flag(false);
                writer.Number(message.DataSet);
            },
            static (ref WireReader reader) => new(reader.Cluster(), reader.Node(), reader.Number(), reader.Flag(), reader.Text())
            {
                LastSeen = reader.LastSeen(),
                DataSet = reader.HasMore ? reader.Number() : 0,
            }),
        new MessageFormat<NodeProtocol.IdentityRequest>(
            70,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Node(message.Node);
            },
            static (ref WireReader reader) => new(reader.Cluster(), reader.Node())),
        new MessageFormat<NodeProtocol.Drain>(
            137, static (writer, message) => writer.Flag(message.IsReply), static (ref WireReader reader) => new(reader.Flag())),
        new MessageFormat<NodeProtocol.NotUnderstood>(
            77,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Byte(message.Number);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Byte())),
    ];

    private static IEnumerable<MessageFormat> Ring() =>
    [
        new MessageFormat<NodeProtocol.RingLogEnvelope>(
            63,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.RingLog(message.Message);
                writer.CutStamp(message.Stamp);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.RingLog()) { Stamp = reader.CutStamp() }),
        new MessageFormat<NodeProtocol.StageChange>(
            64,
            static (writer, message) =>
            {
                writer.Cluster(message.JoiningNodeCluster);
                writer.Change(message.Change);
                if (message.Disk is not null) writer.DiskUse(message.Disk);
            },
            static (ref WireReader reader) => new(reader.Cluster(), reader.Change()) { Disk = reader.DiskUse() }),
        new MessageFormat<NodeProtocol.ChangeAnswered>(
            65,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Byte((byte)(message.Refusal ?? 0));
            },
            static (ref WireReader reader) => new(reader.Node(), RefusalOrNone(ref reader))),
        new MessageFormat<NodeProtocol.Apply>(
            78,
            static (writer, message) =>
            {
                writer.Cluster(message.Cluster);
                writer.Member(message.Join.Member);
                writer.Count(message.Join.Level);
                writer.Text(message.Replaces);
                writer.Flag(message.IsRelayed);
                if (message.Disk is not null) writer.DiskUse(message.Disk);
            },
            static (ref WireReader reader) => new(
                reader.Cluster(), new RingChange.Join(reader.Member()) { Level = reader.Count(ClusterVersion.Most) },
                reader.Text(), reader.Flag()) { Disk = reader.DiskUse() }),
        new MessageFormat<NodeProtocol.AskEpoch>(
            72,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Epoch(message.AtLeast);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Epoch())),
        new MessageFormat<NodeProtocol.EpochReached>(
            73,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Epoch(message.Epoch);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Epoch())),
        new MessageFormat<GossipProtocol.Gossip>(
            66,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Gossip(message.Message);
                writer.ClockStamp(message.Clock);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Gossip()) { Clock = reader.ClockStamp() }),
    ];

    private static IEnumerable<MessageFormat> Transfers() =>
    [
        new MessageFormat<NodeProtocol.HintQuotaRequest>(
            67,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Count(message.Hints);
                writer.Number((ulong)message.Bytes);
                writer.Count(message.First);
            },
            static (ref WireReader reader) => AskedRoom(ref reader)),
        new MessageFormat<NodeProtocol.HintQuota>(
            68,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Count(message.Hints);
                writer.Number((ulong)message.Bytes);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Count(int.MaxValue), (long)reader.Number(long.MaxValue))),
        new MessageFormat<NodeProtocol.RangeDirty>(
            71,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Node(message.Primary);
                writer.Partition(message.Partition);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Node(), reader.Partition())),
        new MessageFormat<NodeProtocol.RangeMarked>(
            76,
            static (writer, message) => writer.Node(message.From),
            static (ref WireReader reader) => new(reader.Node())),
        new MessageFormat<NodeProtocol.FindHints>(
            183,
            static (writer, message) => writer.BucketNames(message.Buckets),
            static (ref WireReader reader) => new(reader.BucketNames())),
        new MessageFormat<NodeProtocol.HintsFound>(
            184,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.BucketNames(message.Buckets);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.BucketNames())),
        new MessageFormat<NodeProtocol.BootstrapRequest>(
            74,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Number(message.Round);
            },
            static (ref WireReader reader) => new(reader.Node(), (uint)reader.Number(uint.MaxValue))),
        new MessageFormat<NodeProtocol.BootstrapResponse>(
            75,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Number(message.Round);
                writer.Byte((byte)message.Answer);
            },
            static (ref WireReader reader) => new(
                reader.Node(), (uint)reader.Number(uint.MaxValue), reader.Choice<BootstrapReply>())),
    ];

    /// <summary>
    /// Maps an unknown reason to <c>Other</c>, so that a joining node also understands a refusal from a later release.
    /// </summary>
    private static RingRefusal? RefusalOrNone(ref WireReader reader)
    {
        var refusal = (RingRefusal)reader.Byte();
        return refusal == 0 ? null : Enum.IsDefined(refusal) ? refusal : RingRefusal.Other;
    }

    /// <summary>Reads the request, and checks that the first hint is no larger than the total.</summary>
    private static NodeProtocol.HintQuotaRequest AskedRoom(ref WireReader reader)
    {
        var from = reader.Node();
        var hints = reader.Count(int.MaxValue);
        var bytes = (long)reader.Number(long.MaxValue);
        return new NodeProtocol.HintQuotaRequest(from, hints, bytes, reader.Count((int)Math.Min(int.MaxValue, bytes)));
    }
}
