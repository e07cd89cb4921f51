using KvStore.Core.Calls;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire.Formats;

namespace KvStore.Wire.Tests;

/// <summary>
/// Consecutive releases interoperate: this release skips the fields that a later one adds, and the later one tolerates their
/// absence. The later release's messages are built here with this release's writer.
/// </summary>
public sealed class LaterReleaseSpec
{
    private static readonly NodeId A = new(1, 1);
    private static readonly NodeId B = new(2, 2);
    private static readonly ClusterId Cluster = new(3, 3);
    private static readonly byte[] Later = [1, 0xFF, 0, 7];

    public static TheoryData<string> Names() => [.. WireSamples.All.Select(sample => sample.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Fields_at_the_end_of_a_message_that_this_release_does_not_know_are_skipped(string name)
    {
        var message = WireSamples.All.Single(sample => sample.Name == name).Message;
        // Every report of this release and of later ones has the figures of the process.
        if (message is ReportProtocol.Reported { Report: { Process: null } report })
            message = new ReportProtocol.Reported(report with { Process = new(1, 1, 1) });
        // So does every greeting have the tag of a secret.
        if (message is NodeProtocol.Hello hello) message = hello with { SecretTag = 1 };
        // A release that appends a field also writes the empty fields before it, which this release omits.
        var omitted = new byte[message switch
        {
            ReplicaProtocol.StoreReplica store => (store.Term.IsNone ? 1 + NodeId.Size : 0) + 2,
            ReplicaProtocol.ReadReplica read => (read.Term.IsNone ? 1 + NodeId.Size : 0) + 4,
            ClientProtocol.RunCommand or ClientProtocol.StrongKeyRequest or ClientProtocol.Put => 2,
            ReplicaProtocol.ReplicaRefused or LeaderProtocol.TermPromised => 1,
            LogProtocol.FindOldestReservation { Absent.IsEmpty: true } or LogProtocol.OldestReservation { Silence.Ticks: 0 } => 1,
            NodeProtocol.Welcome or NodeProtocol.Apply or NodeProtocol.StageChange => 1,
            NodeProtocol.HelloRejected => 2,
            ReportProtocol.AskReport { HistoryAfter: null, SlowCommands: 0 } => 2,
            BatchProtocol.ReadKeys reads => reads.Entries.Any(entry => entry.AcceptsHeader) ? 0 : 2 * reads.Count,
            ReplicaProtocol.ReplicaRead { Answer.ReservedBy.IsEmpty: true } read => read.IntactFor.Ticks == 0 ? 4 : 3,
            ReplicaProtocol.ReplicaRead => 2,
            ReplicaProtocol.ListReplica => 2,
            ClientProtocol.GetDone { Time: 0 } or ClientProtocol.RingReply { Time: 0 } => 1,
            ClientProtocol.ListKeys or ClientProtocol.KeysListed or ReplicaProtocol.ReplicaListed => 1,
            NodeProtocol.Batch or NodeProtocol.RingLogEnvelope => 1,
            _ => 0,
        }];
        var decoded =
            WireCodec.Decode(WireCodec.ManifestOf(message), (byte[])[.. WireCodec.Encode(message), .. omitted, .. Later]);
        Assert.Equal(Structure.Of(message), Structure.Of(decoded));
    }

    [Fact]
    public void The_time_of_a_node_is_appended_to_a_ring_and_to_a_read()
    {
        const long time = 1_800_000_000_000;
        var ring = new ClientProtocol.RingReply(WireSamples.Raised());
        var read = WireSamples.All.Select(sample => sample.Message).OfType<ClientProtocol.GetDone>().First();

        Assert.Equal(time, Appended(ring, ring with { Time = time }).Time);
        Assert.Equal(time, Appended(read, read with { Time = time }).Time);

        static T Appended<T>(T without, T with) where T : IWireMessage
        {
            Assert.True(WireCodec.Encode(with).AsSpan().StartsWith(WireCodec.Encode(without)));
            return (T)WireCodec.Decode(WireCodec.ManifestOf(with), WireCodec.Encode(with));
        }
    }

    [Fact]
    public void The_optional_limits_on_replies_and_stamps_are_transmitted() => Assert.All(WireSamples.All, sample =>
    {
        var message = sample.Message switch
        {
            ClientProtocol.Put put => put with { SinceFirstAttempt = TimeSpan.FromSeconds(3) },
            ClientProtocol.RunCommand command => command with { ReplyLimit = 300 },
            ClientProtocol.StrongKeyRequest strong => strong with { ReplyLimit = 300 },
            ReplicaProtocol.ReadReplica read => read with { MaxBytes = 300 },
            ReplicaProtocol.ReplicaRefused refused => refused with { Bytes = 300 },
            BatchProtocol.ReadKeys reads => reads with { Entries = [.. reads.Entries, reads.Entries[0] with { MaxBytes = 300 }] },
            NodeProtocol.Batch batch => batch with { Stamp = 300 },
            NodeProtocol.RingLogEnvelope envelope => envelope with { Stamp = 300 },
            _ => sample.Message,
        };
        Assert.Equal(Structure.Of(message), Structure.Of(WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(message))));
    });

    [Fact]
    public void A_listing_of_states_is_transmitted() => Assert.All(WireSamples.All, sample =>
    {
        var range = new StoredRange(Key.Of("after")) { Pattern = Key.Of("a*"), OmitsStates = true };
        var page = new StoredPage([new(Key.Of("b"), ulong.MaxValue, "state"u8.ToArray())], Through: Key.Of("c"));
        var message = sample.Message switch
        {
            ClientProtocol.ListKeys list => list with { Stored = range },
            ReplicaProtocol.ListReplica list => list with { Stored = range },
            ReplicaProtocol.ReplicaListed listed => listed with { Page = listed.Page with { Stored = page } },
            ClientProtocol.KeysListed listed => listed with { Outcome = listed.Outcome with { Stored = page } },
            _ => sample.Message,
        };
        Assert.Equal(Structure.Of(message), Structure.Of(WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(message))));
    });

    [Fact]
    public void An_inspection_is_transmitted_without_the_fields_before_it() => Assert.All(WireSamples.All, sample =>
    {
        var message = sample.Message switch
        {
            ClientProtocol.RunCommand command => command with { IsInspection = true },
            ReplicaProtocol.ReadReplica read => read with { IsInspection = true },
            _ => sample.Message,
        };
        Assert.Equal(Structure.Of(message), Structure.Of(WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(message))));
    });

    [Fact]
    public void Trailing_bytes_beyond_the_limit_for_later_fields_are_refused()
    {
        var message = WireCodec.EncodeNumbered(new ClientProtocol.GetRing(RingEpoch.First));
        WireCodec.DecodeNumbered((byte[])[.. message, .. new byte[WireLimits.MaxLaterFields]]);
        Assert.Throws<WireFormatException>(
            () => WireCodec.DecodeNumbered((byte[])[.. message, .. new byte[WireLimits.MaxLaterFields + 1]]));
    }

    /// <summary>Two heartbeats each have a new field. Neither they nor the data after them may be lost.</summary>
    [Fact]
    public void Fields_that_a_later_release_has_added_to_heartbeats_are_skipped_in_the_middle_of_a_message()
    {
        var writer = new WireWriter();
        writer.Node(A);
        writer.Byte(2);
        writer.Cluster(Cluster);
        writer.Count(2);
        foreach (var node in new[] { A, B })
            writer.Enclosed(node, WriteHeartbeat);
        writer.List([B], static (target, node) => target.Node(node));
        var gossip = Assert.IsType<GossipProtocol.Gossip>(WireCodec.Decode(66, writer.Written.ToArray()));
        var exchange = Assert.IsType<GossipMessage.Exchange>(gossip.Message);
        Assert.Equal(
            [(A, 2, "redis:1"), (B, 2, "redis:1")],
            exchange.Newer.Select(beat => (beat.Node, beat.Description.Level, beat.Description.Redis)));
        Assert.Equal(B, Assert.Single(exchange.Requested));
    }

    [Fact]
    public void A_ring_of_a_later_release_is_read_up_to_the_known_fields_and_reports_its_cluster_version()
    {
        var ring = WireSamples.Raised();
        Assert.True(WireCodec.DecodeRing((byte[])[.. WireCodec.EncodeRing(ring), .. Later]).IsSameAs(ring));
        var writer = new WireWriter();
        writer.Enclosed(ring, static (target, value) =>
        {
            target.Ring(value);
            target.Text("what members, partitions or buckets have in addition");
        });
        writer.Text("and what the message has");
        Assert.True(Assert.IsType<ClientProtocol.RingReply>(WireCodec.Decode(41, writer.Written.ToArray())).Ring.IsSameAs(ring));
    }

    [Fact]
    public void A_later_release_finds_the_defaults_where_this_one_writes_nothing()
    {
        var format = new MessageFormat<LaterGetRing>(
            40,
            static (writer, message) =>
            {
                writer.Epoch(message.Known);
                writer.Count(message.Level);
            },
            static (ref WireReader reader) =>
                new(reader.Epoch(), reader.HasMore ? reader.Count(ClusterVersion.Most) : 1));
        var known = new RingEpoch(1, 9);
        var reader = new WireReader(WireCodec.Encode(new ClientProtocol.GetRing(known)));
        Assert.Equal(new LaterGetRing(known, 1), format.Read(ref reader));
        var writer = new WireWriter();
        format.Write(writer, new LaterGetRing(known, 2));
        Assert.Equal(new ClientProtocol.GetRing(known), WireCodec.Decode(40, writer.Written.ToArray()));
    }

    [Fact]
    public void A_joining_node_is_refused_though_it_does_not_know_the_reason()
    {
        var writer = new WireWriter();
        writer.Node(A);
        writer.Byte(99);
        Assert.Equal(new NodeProtocol.ChangeAnswered(A, RingRefusal.Other), WireCodec.Decode(65, writer.Written.ToArray()));
    }

    [Fact]
    public void The_id_of_an_unknown_request_can_be_read_so_that_it_is_answered()
    {
        var id = new RequestId(0xABCDEF, 12);
        var writer = new WireWriter();
        writer.Byte(250);
        writer.Request(id);
        writer.Text("a command of a later release");
        byte[] request = writer.Written.ToArray();
        Assert.Throws<WireFormatException>(() => WireCodec.DecodeNumbered(request));
        Assert.Equal(id, WireCodec.RequestOf(request));
        Assert.True(WireCodec.RequestOf(request.AsMemory(0, 1)).IsNone);
    }

    /// <summary>Writes a heartbeat in this release's format, plus an extra field.</summary>
    private static void WriteHeartbeat(WireWriter writer, NodeId node)
    {
        writer.Node(node);
        writer.Number(1);
        writer.Number(1);
        writer.Text("host:4053");
        writer.Epoch(RingEpoch.First);
        writer.Byte(0);
        writer.Count(0);
        writer.Count(2);
        writer.Text("redis:1");
        writer.Text("http:1");
        writer.Text("redis:2");
        writer.Bytes([]);
        writer.Bytes([]);
        writer.Count(0);
        writer.Flag(false);
        writer.Flag(false);
        writer.Number(0);
        writer.Count(0);
        writer.Flag(false);
        writer.Flag(false);
        writer.Bytes([]);
        writer.Count(0);
        writer.Text("dynamo:1");
    }

    private sealed record LaterGetRing(RingEpoch Known, int Level) : IWireMessage;
}
