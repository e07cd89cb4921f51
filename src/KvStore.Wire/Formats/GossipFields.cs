using System.Diagnostics;
using System.Numerics;
using KvStore.Core.Clocks;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire.Formats;

/// <summary>Encodes gossip and ring log messages. Kind numbers are never reused.</summary>
internal static class GossipFields
{
    private const int MinDigest = NodeId.Size + 2;
    private const int MinHeartbeat = NodeId.Size + 11;
    private const ulong MaxTime = Core.Clocks.ClockStamp.Max;

    public static void Gossip(this WireWriter writer, GossipMessage message)
    {
        switch (message)
        {
            case GossipMessage.Offer offer:
                writer.Byte((byte)GossipKind.Offer);
                writer.Cluster(offer.Cluster);
                writer.List(offer.Digests, static (target, digest) =>
                {
                    target.Node(digest.Node);
                    target.Number(digest.Start);
                    target.Number(digest.Count);
                });
                break;
            case GossipMessage.Exchange exchange:
                writer.Byte((byte)GossipKind.Exchange);
                writer.Cluster(exchange.Cluster);
                writer.List(exchange.Newer, static (target, beat) => target.Enclosed(beat, Heartbeat));
                writer.List(exchange.Requested, static (target, node) => target.Node(node));
                break;
            case GossipMessage.Rest rest:
                writer.Byte((byte)GossipKind.Rest);
                writer.Cluster(rest.Cluster);
                writer.List(rest.Newer, static (target, beat) => target.Enclosed(beat, Heartbeat));
                break;
        }
    }

    public static GossipMessage Gossip(this ref WireReader reader) => reader.Choice<GossipKind>() switch
    {
        GossipKind.Offer =>
            new GossipMessage.Offer(reader.Cluster(), reader.List(Ring.MaxMembers, MinDigest, static (ref WireReader source) =>
                new HeartbeatDigest(source.Node(), (uint)source.Number(uint.MaxValue), source.Number()))),
        GossipKind.Exchange => new GossipMessage.Exchange(
            reader.Cluster(),
            reader.List(Ring.MaxMembers, MinHeartbeat, static (ref WireReader source) => source.Enclosed(Heartbeat)),
            reader.List(Ring.MaxMembers, NodeId.Size, static (ref WireReader source) => source.Node())),
        GossipKind.Rest => new GossipMessage.Rest(
            reader.Cluster(),
            reader.List(Ring.MaxMembers, MinHeartbeat, static (ref WireReader source) => source.Enclosed(Heartbeat))),
        _ => throw new UnreachableException(),
    };

    public static void ClockStamp(this WireWriter writer, ClockStamp? stamp)
    {
        writer.Flag(stamp is not null);
        if (stamp is null)
            return;
        writer.Number((ulong)stamp.Wall);
        writer.Number((ulong)stamp.SentAt);
        writer.Flag(stamp.Echo is not null);
        if (stamp.Echo is { } echo)
            writer.Number((ulong)echo);
    }

    public static ClockStamp? ClockStamp(this ref WireReader reader) => reader.HasMore && reader.Flag()
        ? new ClockStamp(
            (long)reader.Number(MaxTime), (long)reader.Number(MaxTime), reader.Flag() ? (long)reader.Number(MaxTime) : null)
        : null;

    /// <summary>Writes nothing for null.</summary>
    public static void LastSeen(this WireWriter writer, LastSeen? seen)
    {
        if (seen is null)
            return;
        writer.Flag(true);
        writer.DataPosition(seen.Position);
        writer.Flag(seen.CanBeSpared);
    }

    public static LastSeen? LastSeen(this ref WireReader reader) =>
        reader.HasMore && reader.Flag() ? new LastSeen(reader.DataPosition(), reader.Flag()) : null;

    public static void DiskUse(this WireWriter writer, DiskUse? disk)
    {
        writer.Flag(disk is not null);
        if (disk is null)
            return;
        writer.Number((ulong)disk.DataBytes);
        writer.Number((ulong)disk.FreeBytes);
    }

    public static DiskUse? DiskUse(this ref WireReader reader) => reader.HasMore && reader.Flag()
        ? new DiskUse((long)reader.Number(long.MaxValue), (long)reader.Number(long.MaxValue))
        : null;

    public static void RingLog(this WireWriter writer, RingLogMessage message)
    {
        switch (message)
        {
            case RingLogMessage.Prepare prepare:
                writer.Byte((byte)RingLogKind.Prepare);
                writer.Cluster(prepare.Cluster);
                writer.Epoch(prepare.Slot);
                writer.Ballot(prepare.Ballot);
                break;
            case RingLogMessage.Accept accept:
                writer.Byte((byte)RingLogKind.Accept);
                writer.Cluster(accept.Cluster);
                writer.Ballot(accept.Ballot);
                writer.Enclosed(accept.Ring, RingFields.Ring);
                break;
            case RingLogMessage.Answer answer:
                writer.Byte((byte)RingLogKind.Answer);
                writer.Cluster(answer.Cluster);
                writer.Epoch(answer.Slot);
                writer.Reply(answer.Reply);
                break;
            case RingLogMessage.Learned learned:
                writer.Byte((byte)RingLogKind.Learned);
                writer.Enclosed(learned.Ring, RingFields.Ring);
                break;
            case RingLogMessage.Behind behind:
                writer.Byte((byte)RingLogKind.Behind);
                writer.Cluster(behind.Cluster);
                writer.Epoch(behind.Current);
                break;
            case RingLogMessage.OtherCluster other:
                writer.Byte((byte)RingLogKind.OtherCluster);
                writer.Cluster(other.Cluster);
                break;
        }
    }

    public static RingLogMessage RingLog(this ref WireReader reader) => reader.Choice<RingLogKind>() switch
    {
        RingLogKind.Prepare => new RingLogMessage.Prepare(reader.Cluster(), reader.Epoch(), reader.Ballot()),
        RingLogKind.Accept => new RingLogMessage.Accept(reader.Cluster(), reader.Ballot(), reader.Enclosed(RingFields.Ring)),
        RingLogKind.Answer => new RingLogMessage.Answer(reader.Cluster(), reader.Epoch(), reader.RingReply()),
        RingLogKind.Learned => new RingLogMessage.Learned(reader.Enclosed(RingFields.Ring)),
        RingLogKind.Behind => new RingLogMessage.Behind(reader.Cluster(), reader.Epoch()),
        RingLogKind.OtherCluster => new RingLogMessage.OtherCluster(reader.Cluster()),
        _ => throw new UnreachableException(),
    };

    private static void Heartbeat(this WireWriter writer, Heartbeat beat)
    {
        writer.Node(beat.Node);
        writer.Number(beat.Start);
        writer.Number(beat.Count);
        writer.Text(beat.Address);
        writer.Epoch(beat.Epoch);
        writer.Byte(beat.Load);
        writer.List(beat.Suspects, static (target, node) => target.Node(node));
        writer.Count(beat.Description.Level);
        writer.Text(beat.Description.Redis);
        writer.Text(beat.Description.Http);
        writer.Text(beat.Description.RedisCluster);
        var copies = beat.Description.Copies;
        var disk = beat.Description.Disk;
        var dataSet = beat.Description.DataSet;
        var lag = beat.Description.Lag;
        var hasVersion6Fields =
            !beat.Description.HintsFor.IsEmpty || beat.Description.IsDrained || beat.Position is not null || !lag.IsNone;
        if (copies.Faults == CopyFaults.None && !beat.Description.IsUnready && disk is null && dataSet == 0 && !hasVersion6Fields)
            return;
        writer.Bytes(copies.Keys.ToByteArray(isUnsigned: true));
        writer.Bytes(copies.Logs.ToByteArray(isUnsigned: true));
        writer.Count((int)copies.Faults);
        writer.Flag(beat.Description.IsUnready);
        writer.DiskUse(disk);
        writer.Number(dataSet);
        if (!hasVersion6Fields)
            return;
        writer.List(beat.Description.HintsFor, static (target, node) => target.Node(node));
        writer.Flag(beat.Description.IsDrained);
        writer.Flag(beat.Position is not null);
        if (beat.Position is { } position)
            writer.DataPosition(position);
        if (lag.IsNone)
            return;
        writer.Bytes(lag.Uncompared.ToByteArray(isUnsigned: true));
        writer.List(lag.Behind, static (target, node) => target.Node(node));
    }

    private static Heartbeat Heartbeat(this ref WireReader reader)
    {
        var beat = reader.HeartbeatWithoutLag();
        if (!reader.HasMore)
            return beat;
        var lag = new CopyLag(
            reader.PartitionBits(), reader.List(Ring.MaxMembers, NodeId.Size, static (ref WireReader source) => source.Node()));
        return beat with { Description = beat.Description with { Lag = lag } };
    }

    private static Heartbeat HeartbeatWithoutLag(this ref WireReader reader) => new(
        reader.Node(), (uint)reader.Number(uint.MaxValue), reader.Number(), reader.Text(), reader.Epoch(), reader.Byte(),
        reader.List(Core.Gossip.Heartbeat.MaxSuspects, NodeId.Size, static (ref WireReader source) => source.Node()))
    {
        Description = new NodeDescription
        {
            Level = reader.Count(ClusterVersion.Most),
            Redis = reader.Text(),
            Http = reader.Text(),
            RedisCluster = reader.HasMore ? reader.Text() : "",
            Copies = reader.HasMore
                ? new CopyReport(reader.PartitionBits(), reader.PartitionBits(), (CopyFaults)reader.Count(int.MaxValue))
                : default,
            IsUnready = reader.HasMore && reader.Flag(),
            Disk = reader.DiskUse(),
            DataSet = reader.HasMore ? reader.Number() : 0,
            HintsFor = reader.HasMore
                ? reader.List(Ring.MaxMembers, NodeId.Size, static (ref WireReader source) => source.Node())
                : [],
            IsDrained = reader.HasMore && reader.Flag(),
        },
        Position = reader.HasMore && reader.Flag() ? reader.DataPosition() : null,
    };

    private static void DataPosition(this WireWriter writer, DataPosition position)
    {
        writer.Number(position.DataSet);
        writer.Number(position.Start);
        writer.Number(position.Process);
        writer.Number(position.Synced);
    }

    private static DataPosition DataPosition(this ref WireReader reader) =>
        new(reader.Number(), (uint)reader.Number(uint.MaxValue), reader.Number(), reader.Number());

    private static BigInteger PartitionBits(this ref WireReader reader) =>
        new(reader.Bytes(PartitionId.MaxCount / 8).Span, isUnsigned: true);

    private enum GossipKind : byte
    {
        Offer = 1,
        Exchange = 2,
        Rest = 3,
    }

    private enum RingLogKind : byte
    {
        Prepare = 1,
        Accept = 2,
        Answer = 3,
        Learned = 4,
        Behind = 5,
        OtherCluster = 6,
    }
}
