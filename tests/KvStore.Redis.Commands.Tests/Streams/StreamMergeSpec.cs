using System.Globalization;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Tests.Streams;

/// <summary>Tests what a stream becomes when both sides of a network partition have changed it.</summary>
public sealed class StreamMergeSpec
{
    private static readonly int Seeds = TestLength.Of(60, 3000);

    private readonly StreamReplica _a = new(1), _b = new(2);

    public StreamMergeSpec()
    {
        _a.Run("XGROUP CREATE k g 0 MKSTREAM");
        StreamReplica.Heal(_a, _b);
        _b.IsIsolated = true;
    }

    [Theory]
    [InlineData("*")]
    [InlineData("100-*")]
    public void Both_sides_generate_different_IDs_in_the_same_millisecond(string id)
    {
        Assert.Equal(["100-0", "100-1"], [_a.Add("a1", id), _a.Add("a2", id)]);
        Assert.Equal(["100-4503599627370498", "100-4503603922337794"], [_b.Add("b1", id), _b.Add("b2", id)]);
        StreamReplica.Heal(_a, _b);
        Assert.Equal("100-4503608217305088", _a.Add("a3", id));
        Assert.Equal(("5", "5"), (_a.Ask("XLEN k"), _a.Info("STREAM", "entries-added")));
        Assert.Equal(["a1", "a2", "b1", "b2", "a3"], _a.Deliver());
    }

    [Fact]
    public void An_isolated_writer_whose_range_is_used_up_moves_to_the_next_millisecond_or_refuses()
    {
        _b.Add("chosen", $"100-{(1UL << 53) - 1}");
        Assert.Contains("Use * or a later time", _b.Add("x", "100-*"), StringComparison.Ordinal);
        Assert.Equal("101-4503599627370498", _b.Add("x"));
    }

    [Fact]
    public void A_group_delivers_entries_that_a_merge_adds_behind_its_last_delivered_ID()
    {
        _b.Now = 99;
        _b.Add("late");
        _a.Add("read");
        Assert.Equal(["read"], _a.Deliver());
        StreamReplica.Heal(_a, _b);
        Assert.Equal(("100-0", "1"), (_a.Info("GROUPS", "last-delivered-id"), _a.Info("GROUPS", "lag")));
        Assert.Equal(["late"], _a.Deliver());
        Assert.Empty(_a.Deliver());
    }

    [Fact]
    public void A_dump_moves_a_group_back_before_the_entries_that_it_has_not_delivered()
    {
        _b.Now = 99;
        _b.Add("late");
        _a.Add("read");
        _a.Deliver();
        StreamReplica.Heal(_a, _b);
        var members = KvStore.Redis.Commands.Streams.StreamContent.Of(_a.Members).ToMembers()!;
        var restored = new TestKeys { ["k"] = KeyValue.Of(members) };
        Assert.Contains("late", restored.Ask(100, "XREADGROUP GROUP g c STREAMS k >".Split(' ')), StringComparison.Ordinal);
    }

    [Fact]
    public void A_stream_that_a_group_reads_while_it_is_deleted_reuses_no_delivered_ID()
    {
        _a.Add("first");
        StreamReplica.Heal(_a, _b);
        _b.Run("DEL k");
        Assert.Equal(["first"], _a.Deliver());
        StreamReplica.Heal(_a, _b);
        Assert.Equal("100-1", _a.Add("second"));
        Assert.Equal(["second"], _a.Deliver());
    }

    [Fact]
    public void An_emptied_stream_keeps_the_highest_last_ID_of_both_sides()
    {
        _a.Now = 500;
        _a.Run("XADD k MAXLEN 0 * f v");
        for (var i = 0; i < 3; i++) _b.Run("XADD k MAXLEN 0 * f v");
        StreamReplica.Heal(_a, _b);
        Assert.Equal(("stream", "0"), (_b.Ask("TYPE k"), _b.Ask("XLEN k")));
        Assert.Equal("500-1", _b.Add("v"));
    }

    [Fact]
    public void An_entry_that_both_sides_delivered_is_pending_for_both_consumers_until_one_acknowledges_it()
    {
        _a.Add("v");
        StreamReplica.Heal(_a, _b);
        Assert.Equal(_a.Deliver("x"), _b.Deliver("y"));
        StreamReplica.Heal(_a, _b);
        Assert.Equal("2 100-0 100-0 x 1 y 1", _a.Ask("XPENDING k g"));
        Assert.Equal("0-0 100-0", _b.Ask("XAUTOCLAIM k g z 0 - JUSTID"));
        Assert.Equal("1 100-0 100-0 z 1", _b.Ask("XPENDING k g"));
        Assert.Equal(("1", "0"), (_a.Ask("XACK k g 100-0"), _a.Ask("XPENDING k g")));
    }

    [Fact]
    public void A_destroyed_group_returns_with_what_the_other_side_delivered_meanwhile()
    {
        _a.Add("old");
        _a.Add("new");
        _a.Deliver("x", count: 1);
        StreamReplica.Heal(_a, _b);
        _a.Run("XGROUP DESTROY k g");
        _b.Deliver("y");
        StreamReplica.Heal(_a, _b);
        Assert.Equal("1 100-1 100-1 y 1", _a.Ask("XPENDING k g"));
        Assert.Empty(_a.Deliver());
    }

    [Fact]
    public void A_group_that_both_sides_created_starts_at_the_lower_ID()
    {
        _a.Run("XGROUP DESTROY k g");
        StreamReplica.Heal(_a, _b);
        _b.IsIsolated = true;
        _a.Run("XGROUP CREATE k g $");
        _a.Add("job");
        _b.Add("other");
        _b.Run("XGROUP CREATE k g $");
        StreamReplica.Heal(_a, _b);
        Assert.Equal(["job", "other"], _a.Deliver());
    }

    [Fact]
    public void Polling_an_idle_stream_writes_only_every_few_seconds()
    {
        _a.Deliver();
        var cells = _a.Members.Cells;
        _a.Now += 4999;
        _a.Run("XAUTOCLAIM k g c 0 -");
        _a.Deliver();
        Assert.Same(cells, _a.Members.Cells);
        _a.Now++;
        _a.Deliver();
        Assert.Equal("name c pending 0 idle 0 inactive -1", _a.Ask("XINFO CONSUMERS k g"));
    }

    [Fact]
    public void After_any_network_partitions_every_entry_is_listed_in_order_delivered_and_trimmed_oldest_first()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var (replica, added, delivered) = RunThroughPartitions(random);
            string[] ids = [.. added.OrderBy(id => StreamId.Parse(TestKeys.Bytes(id).Span))];
            Assert.Equal(ids, IdsOf(replica.Run("XRANGE k - +")));
            Assert.Equal(Enumerable.Reverse(ids), IdsOf(replica.Run("XREVRANGE k + -")));
            Assert.Equal($"{ids.Length - delivered.Count}", replica.Info("GROUPS", "lag"));
            Assert.All(replica.Deliver(), value => Assert.True(delivered.Add(value)));
            Assert.Equal(ids.Length, delivered.Count);
            var fewer = random.Next(ids.Length);
            var kept = random.Next(ids.Length);
            replica.Run($"XTRIM k MINID {ids[fewer]}");
            replica.Run($"XTRIM k MAXLEN {kept}");
            Assert.Equal(ids[fewer..].TakeLast(kept), IdsOf(replica.Run("XRANGE k - +")));
            replica.Run($"XACK k g {string.Join(' ', ids)}");
            Assert.All(replica.Run("XINFO CONSUMERS k g").Chunk(8), consumer => Assert.Equal("0", consumer[3]));
        }

        static IEnumerable<string> IdsOf(string[] entries) => entries.Chunk(3).Select(entry => entry[0]);
    }

    /// <summary>In each round, at most one replica writes the common range. Clocks differ, and often stand still.</summary>
    private static (StreamReplica Replica, List<string> Added, HashSet<string> Delivered) RunThroughPartitions(Random random)
    {
        var added = new List<string>();
        var delivered = new HashSet<string>();
        StreamReplica[] replicas = [new(1), new(2), new(3)];
        replicas[0].Run("XGROUP CREATE k g 0 MKSTREAM");
        StreamReplica.Heal(replicas);
        for (var round = 0; round < 4; round++)
        {
            var majority = random.Next(4);
            foreach (var (i, replica) in replicas.Index()) replica.IsIsolated = i != majority;
            for (var step = 0; step < 16; step++)
            {
                var replica = replicas[random.Next(3)];
                replica.Now = 100 + 2 * round + random.Next(5);
                if (step % 2 == 0) added.Add(replica.Add(added.Count.ToString(CultureInfo.InvariantCulture)));
                else delivered.UnionWith(replica.Deliver($"c{random.Next(3)}", count: 1 + random.Next(2)));
            }
            StreamReplica.Heal(replicas);
        }
        return (replicas[0], added, delivered);
    }
}
