using System.Runtime.CompilerServices;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

public sealed class WireCodecSpec
{
    public static TheoryData<string> Names() => [.. WireSamples.All.Select(sample => sample.Name)];

    [Fact]
    public void Each_type_of_message_has_a_number_of_its_own_and_a_sample()
    {
        var types = typeof(IWireMessage).Assembly.GetTypes()
            .Where(type => type.IsAssignableTo(typeof(IWireMessage)) && !type.IsInterface)
            .ToHashSet();
        Assert.Equal(types, WireCodec.Messages.Select(message => message.Type).ToHashSet());
        Assert.Equal(types.Count, WireCodec.Messages.Select(message => message.Number).Distinct().Count());
        Assert.Equal(types, WireSamples.All.Select(sample => sample.Message.GetType()).ToHashSet());
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_message_survives_a_round_trip(string name)
    {
        var message = Sample(name);
        var decoded = WireCodec.Decode(WireCodec.ManifestOf(message), WireCodec.Encode(message));
        Assert.Equal(message.GetType(), decoded.GetType());
        Assert.Equal(Structure.Of(message), Structure.Of(decoded));
    }

    /// <summary>
    /// The encoding of each message is permanent, because nodes of two releases communicate. A line of the file may only grow, by
    /// fields that an earlier release skips. KV_REWRITE=1 regenerates the file.
    /// </summary>
    [Fact]
    public void The_bytes_of_each_message_are_the_golden_ones()
    {
        var lines = WireSamples.All.Select(sample =>
            $"{WireCodec.ManifestOf(sample.Message)} {sample.Name} {Convert.ToHexStringLower(WireCodec.Encode(sample.Message))}")
            .ToList();
        var file = GoldenFile("messages.txt");
        if (Environment.GetEnvironmentVariable("KV_REWRITE") == "1")
            File.WriteAllLines(file, lines);
        Assert.Equal(File.ReadAllLines(file), lines);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_that_is_cut_short_anywhere_is_refused_unless_an_earlier_release_ends_it_there(string name)
    {
        var message = WithoutTermFields(Sample(name));
        var bytes = WireCodec.Encode(message);
        var whole = WireCodec.Encode(Sample(name));
        Assert.Equal(bytes, whole[..bytes.Length]);
        // A reply to a read and a client's listing have two optional fields, and may end between them.
        var hasTwoOptional = Sample(name)
            is ReplicaProtocol.ReplicaRead { Answer.ReservedBy.IsEmpty: false } or ClientProtocol.ListKeys { Pattern: not null };
        var between = hasTwoOptional ? 1 : 0;
        // Release 0.4.0 ends a batch of reads after their limits, each of which has one byte here.
        var afterLimits = bytes.Length + ((message as BatchProtocol.ReadKeys)?.Count ?? 0);
        // A report may end after its two numbers of received images, each of which has one byte here.
        var afterImages = bytes.Length + (Sample(name) is ReportProtocol.Reported { Report.Process: not null } ? 2 : 0);
        for (var length = bytes.Length + 1 + between; length < whole.Length; length++)
        {
            if (length == afterLimits || length == afterImages) continue;
            Assert.Throws<WireFormatException>(() => WireCodec.Decode(WireCodec.ManifestOf(message), whole.AsMemory(0, length)));
        }
        var ends = EndsInEarlierReleases(message);
        for (var length = 0; length < bytes.Length; length++)
        {
            var cut = bytes.AsMemory(0, length);
            if (message is ClientProtocol.Get && bytes.Length - length <= 3)
            {
                Assert.True(((ClientProtocol.Get)WireCodec.Decode(WireCodec.ManifestOf(message), cut)).IsFromOldClient);
                continue;
            }

            // StoreReplica has been extended twice.
            var missing = bytes.Length - length == ends ? LaterFields(message)
                : message is ReplicaProtocol.StoreReplica && length == bytes.Length - 1 ? 1
                : 0;
            if (missing > 0)
                Assert.Equal(
                    [.. cut.Span, .. new byte[missing]], WireCodec.Encode(WireCodec.Decode(WireCodec.ManifestOf(message), cut)));
            else Assert.Throws<WireFormatException>(() => WireCodec.Decode(WireCodec.ManifestOf(message), cut));
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Damaged_bytes_are_refused_or_decode_to_another_message_and_cause_nothing_worse(string name)
    {
        var message = Sample(name);
        var bytes = WireCodec.Encode(message);
        var random = new Random(name.Length * 31 + bytes.Length);
        for (var round = 0; round < 300; round++)
        {
            var damaged = (byte[])bytes.Clone();
            for (var flips = random.Next(1, 4); flips > 0 && damaged.Length > 0; flips--)
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            DecodeOrRefuse(WireCodec.ManifestOf(message), damaged);
        }
    }

    [Fact]
    public void Random_bytes_are_refused_under_any_number()
    {
        var random = new Random(1);
        for (var number = 0; number < 256; number++)
        {
            for (var round = 0; round < 50; round++)
            {
                var bytes = new byte[random.Next(64)];
                random.NextBytes(bytes);
                DecodeOrRefuse($"{number}", bytes);
            }
        }
    }

    [Theory]
    [InlineData("0")]
    [InlineData("255")]
    [InlineData("256")]
    [InlineData("-1")]
    [InlineData("store")]
    [InlineData("")]
    public void An_unknown_number_is_refused(string manifest) =>
        Assert.Throws<WireFormatException>(() => WireCodec.Decode(manifest, ReadOnlyMemory<byte>.Empty));

    [Fact]
    public void A_length_beyond_the_message_allocates_nothing_and_is_refused()
    {
        byte[] hugeList = [.. new byte[16], 1, 1, 5, 0xFF, 0xFF, 0x03];
        Assert.Throws<WireFormatException>(() => WireCodec.Decode("22", hugeList));
    }

    [Fact]
    public void A_quota_request_whose_first_hint_exceeds_the_total_size_is_refused()
    {
        var asked = new NodeProtocol.HintQuotaRequest(new NodeId(1, 1), Hints: 2, Bytes: 100, First: 101);
        Assert.Throws<WireFormatException>(() => WireCodec.Decode(WireCodec.ManifestOf(asked), WireCodec.Encode(asked)));
    }

    [Fact]
    public void A_routed_request_encloses_only_a_write_a_command_or_a_request_on_a_strong_key()
    {
        var routed = (LeaderProtocol.RoutedRequest)Sample("routed-put");
        var bytes = WireCodec.EncodeNumbered(routed);
        bytes[^WireCodec.EncodeNumbered(routed.Request).Length] = WireCodec.EncodeNumbered(Sample("get"))[0];
        Assert.StartsWith(
            "Only writes", Assert.Throws<WireFormatException>(() => WireCodec.DecodeNumbered(bytes)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_put_of_a_kilobyte_makes_no_garbage_beyond_its_payload()
    {
        var put = WireSamples.Kilobyte();
        var bytes = WireCodec.Encode(put);
        WireCodec.Decode(7, bytes);
        var before = GC.GetAllocatedBytesForCurrentThread();
        bytes = WireCodec.Encode(put);
        var encoded = GC.GetAllocatedBytesForCurrentThread() - before;
        WireCodec.Decode(7, bytes);
        var decoded = GC.GetAllocatedBytesForCurrentThread() - before - encoded;
        Assert.True(encoded <= bytes.Length + 64, $"encoding made {encoded} bytes for {bytes.Length}");
        Assert.True(decoded <= 256, $"decoding made {decoded} bytes, the message itself included");
    }

    [Fact]
    public void A_stored_ring_survives_a_round_trip()
    {
        foreach (var ring in new[] { WireSamples.Changing(), WireSamples.Raised() })
            Assert.True(ring.IsSameAs(WireCodec.DecodeRing(WireCodec.EncodeRing(ring))));
    }

    [Fact]
    public void Sites_that_are_unset_off_or_ordered_stay_distinct()
    {
        var unset = WireSamples.Changing();
        Ring[] rings = [unset, unset.WithSites([]), unset.WithSites("a", "b"), unset.WithSites("b", "a")];
        foreach (var ring in rings)
            Assert.Same(ring, Assert.Single(rings, WireCodec.DecodeRing(WireCodec.EncodeRing(ring)).IsSameAs));
    }

    /// <summary>The file has a ring as release 0.1.0 wrote it. A node reads it to convert or refuse it.</summary>
    [Fact]
    public void A_ring_of_the_first_release_is_read_with_its_cluster_version()
    {
        var old = WireCodec.DecodeRing(Convert.FromHexString(File.ReadAllText(GoldenFile("ring.txt")).Trim()));

        Assert.Equal(ClusterVersion.First, old.Level);
        Assert.True(old.Next(level: ClusterVersion.V6).IsSameAs(WireSamples.Changing().Next()));
    }

    /// <summary>Returns the message without the trailing fields that are omitted when they are empty.</summary>
    private static IWireMessage WithoutTermFields(IWireMessage message) => message switch
    {
        ClientProtocol.ListKeys list => list with { Pattern = null },
        LeaderProtocol.TermPromised promised => promised with { Latest = default },
        ReportProtocol.AskReport ask => new ReportProtocol.AskReport(ask.From),
        ReportProtocol.Reported { Report: { } report } =>
            new ReportProtocol.Reported(report with { Received = default, Process = null }),
        LogProtocol.FindOldestReservation find => find with { Absent = [] },
        LogProtocol.OldestReservation oldest => oldest with { Silence = TimeSpan.Zero },
        BatchProtocol.ReadKeys reads =>
            reads with { Entries = Array.ConvertAll(reads.Entries, entry => entry with { AcceptsHeader = false }) },
        ReplicaProtocol.StoreReplica store => store with { Term = Term.None },
        ReplicaProtocol.ReadReplica read => read with { Term = Term.None },
        ReplicaProtocol.ReplicaRead read =>
            read with { IntactFor = TimeSpan.Zero, Answer = read.Answer with { ReservedBy = [] } },
        _ => message,
    };

    /// <summary>Returns the number of bytes of a sample that an earlier release does not write; 0 for none.</summary>
    private static int EndsInEarlierReleases(IWireMessage message) => AsEarlier(message) is { } earlier
        ? WireCodec.Encode(message).Length - WireCodec.Encode(earlier).Length + LaterFields(message)
        : 0;

    private static int LaterFields(IWireMessage message) => message is ReplicaProtocol.StoreReplica ? 3 : 1;

    /// <summary>
    /// Returns the message with its later-added fields empty, so that each takes one byte; null if it has none.
    /// </summary>
    private static IWireMessage? AsEarlier(IWireMessage message) => message switch
    {
        ReplicaProtocol.StoreReplica { Answers.IsEmpty: true } or ReplicaProtocol.ReadReplica { Repeats.IsEmpty: true }
            or ReplicaProtocol.ReplicaRead { Answers.IsEmpty: true } => message,
        ClientProtocol.Put => message,
        GossipProtocol.Gossip gossip => gossip with { Clock = null },
        ClientProtocol.ListKeys list => list with { Only = null },
        ReplicaProtocol.ListReplica list => list with { Only = null },
        ReplicaProtocol.ReplicaCounted counted => counted with { Vacant = default },
        ClientProtocol.BadRequest bad => bad with { Mismatch = null },
        ClientProtocol.StrongKeyRequest request => request with { Command = request.Command with { ExpiresAt = 0 } },
        _ => null,
    };

    private static void DecodeOrRefuse(string manifest, byte[] bytes)
    {
        try
        {
            WireCodec.Encode(WireCodec.Decode(manifest, bytes));
        }
        catch (WireFormatException)
        {
            // Rejected, as expected. Any other exception fails the test.
        }
    }

    private static IWireMessage Sample(string name) => WireSamples.All.Single(sample => sample.Name == name).Message;

    private static string GoldenFile(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "Golden", name);
}
