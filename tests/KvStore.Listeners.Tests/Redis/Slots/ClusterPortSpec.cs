using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Slots;

namespace KvStore.Listeners.Tests.Redis.Slots;

/// <summary>Tests a connection to the cluster port of node A. The test controls the ring, reachability and time.</summary>
public sealed class ClusterPortSpec
{
    private static readonly NodeId A = new(1, 1), B = new(2, 2), C = new(3, 3);
    private static readonly RespReply PortOfB = RespArguments.Integer(2);
    private static readonly string[] Keys = [.. Enumerable.Range(0, 500).Select(i => $"k{i}")];
    private static readonly RespCommandTable Table = TestAccounts.Table(
        [
            .. TopologyCommands.All(), OfKey("WATCH", CommandFlags.Fast), OfKey("GET", CommandFlags.Reads),
            OfKey("DEL", CommandFlags.Stores), OfKey("RESTORE-ASKING", CommandFlags.Stores),
            OfKey("LMPOP", CommandFlags.Stores) with
            {
                Arity = -4,
                Keys = KeyPositions.None,
                MovableKeys = CommandTable.Find("LMPOP")!.MovableKeys,
            },
        ]);

    private readonly Dictionary<NodeId, string> _there = new() { [A] = "a:1", [B] = "[::1]:2", [C] = "c:3" };
    private readonly HashSet<NodeId> _slow = [];
    private readonly Clock _clock = new();
    private readonly RespSession _session = TestAccounts.Session();
    private readonly SlotDirectory _directory;
    private Ring _ring = Placed(KeyPlacement.Tag);

    public ClusterPortSpec()
    {
        _directory = new SlotDirectory(A, BucketName.Default, () => _ring, _there.GetValueOrDefault, _slow.Contains, _clock);
        _session.Slots = new SlotClient(_directory);
    }

    private string KeyOfB => Keys.First(key => Owners(key).Take(2).SequenceEqual([B, C]));

    [Theory]
    [InlineData(KeyPlacement.Tag)]
    [InlineData(KeyPlacement.Together)]
    public void Each_slot_is_listed_once_with_its_first_available_primary(KeyPlacement placement)
    {
        _ring = Placed(placement);
        foreach (var away in new[] { NodeId.None, B, C })
        {
            _there.Remove(away);
            var map = _directory.View()!.Map;
            var ranges = map.Ranges().ToList();
            Assert.Equal(
                Enumerable.Range(0, HashSlot.Count),
                ranges.SelectMany(range => Enumerable.Range(range.First, range.Last - range.First + 1)));
            Assert.All(Keys, key => Assert.Equal(
                Owners(key).First(_there.ContainsKey), ranges.First(range => range.Last >= SlotOf(key)).Leader));
            Assert.Equal(_ring.Partitions, _there.Keys.SelectMany(map.ShareOf).OrderBy(partition => partition.Value));
        }
    }

    [Fact]
    public async Task A_client_is_redirected_once_the_topology_has_settled_and_never_to_an_unavailable_node()
    {
        Assert.Equal("OK", await Ask($"GET {KeyOfB}"));
        _clock.Now += SlotDirectory.Settles;
        Assert.Equal($"MOVED {SlotOf(KeyOfB)} ::1:2", await Ask($"GET {KeyOfB}"));
        Assert.Equal("OK", await Ask($"GET {Keys.First(key => Owners(key).First() == A)}"));
        _there.Remove(B);
        Assert.Equal("OK", await Ask($"GET {KeyOfB}"));
        _clock.Now += SlotDirectory.Settles;
        Assert.Equal($"MOVED {SlotOf(KeyOfB)} c:3", await Ask($"GET {KeyOfB}"));
    }

    [Fact]
    public void A_slot_moves_to_the_first_primary_that_is_not_slow_and_back_if_all_are_slow()
    {
        var leaders = new List<NodeId>();
        foreach (var node in new[] { B, C, A })
        {
            _slow.Add(node);
            leaders.Add(_directory.View()!.Map.LeaderOf(SlotOf(KeyOfB)));
        }
        Assert.Equal([C, A, B], leaders);
    }

    [Fact]
    public void A_slow_node_keeps_one_slot_so_that_clients_keep_their_connections_and_list_its_keys()
    {
        _slow.Add(B);
        var ranges = Items(ClusterCommand.Execute(_directory, ["SLOTS"u8.ToArray()])).Select(Items).ToList();

        var kept = Assert.Single(ranges, range => Items(range[2])[1] == PortOfB);
        Assert.Equal(kept[0], kept[1]);

        static List<RespReply> Items(RespReply reply) => [.. Assert.IsType<RespReply.Array>(reply).Items];
    }

    [Fact]
    public async Task A_client_is_redirected_to_a_slow_node_only_after_it_has_recovered()
    {
        _slow.Add(B);
        _directory.View();
        _clock.Now += SlotDirectory.Settles;
        Assert.Equal("OK", await Ask($"GET {KeyOfB}"));
        _slow.Clear();
        Assert.Equal("OK", await Ask($"GET {KeyOfB}"));
        _clock.Now += SlotDirectory.Settles;
        Assert.Equal($"MOVED {SlotOf(KeyOfB)} ::1:2", await Ask($"GET {KeyOfB}"));
    }

    [Fact]
    public void Nodes_that_disagree_on_the_slow_nodes_redirect_a_client_at_most_once_and_list_every_key_once()
    {
        NodeId[] nodes = [A, B, C];
        NodeId[][] opinions = [[], [A], [B], [C], [A, B], [A, C], [B, C], [A, B, C]];
        var views = nodes.ToDictionary(self => self, self => opinions.Select(slow => new SlotView(
            _ring, BucketName.Default, [.. nodes.Select(node => SlotNode.Of(node, _there[node], slow.Contains(node))!)],
            self)).ToList());
        foreach (var slot in Keys.Select(SlotOf))
        {
            var targets = views.Values.SelectMany(own => own).Select(view => view.RedirectionOf(slot)?.Id).OfType<NodeId>();
            Assert.All(views[Assert.Single(targets.Distinct())], view => Assert.Null(view.RedirectionOf(slot)));
        }
        Assert.All(_ring.Partitions, partition =>
        {
            var lister = Assert.Single(nodes, node => views[node].Exists(view => view.Share.Contains(partition)));
            Assert.All(views[lister], view => Assert.Contains(partition, view.Share));
        });
        Assert.All(
            views.Values.SelectMany(own => own),
            view => Assert.Equal(nodes.Order(), view.Map.Ranges().Select(range => range.Leader).Distinct().Order()));
    }

    [Theory]
    [InlineData("DEL k,WATCH k", "MOVED OK")]
    [InlineData("LMPOP 1 k LEFT,LMPOP 9 k LEFT,ASKING,LMPOP 1 k LEFT", "MOVED OK OK OK")]
    [InlineData("ASKING,DEL k,DEL k", "OK OK MOVED")]
    [InlineData("RESTORE-ASKING k,DEL k", "OK MOVED")]
    [InlineData("READONLY,GET k,DEL k,GET k,READWRITE,GET k", "OK OK MOVED OK OK MOVED")]
    public async Task A_client_can_opt_out_of_redirects(string commands, string answers)
    {
        _directory.View();
        _clock.Now += SlotDirectory.Settles;
        foreach (var (command, answer) in commands.Replace("k", KeyOfB, StringComparison.Ordinal).Split(',')
            .Zip(answers.Split(' ')))
            Assert.Equal(answer, (await Ask(command)).Split(' ')[0]);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task CLUSTER_INFO_has_the_fields_of_Redis()
    {
        using var server = await RedisServer.Start(
            "--cluster-enabled", "yes", "--cluster-port", $"{FreePorts.Next()}");
        using var redis = new RawRedis(server.Port);
        var ours = Assert.IsType<RespReply.Verbatim>(ClusterCommand.Execute(_directory, ["INFO"u8.ToArray()]));
        // Redis 8.4 added the fields of its slot migration.
        Assert.Equal(
            Names(redis.Ask("CLUSTER", "INFO")).Where(name => !name.Contains("slot_migration", StringComparison.Ordinal)),
            Names(ours.Text));

        static string[] Names(string text) =>
            [.. text.Split("\r\n").Where(line => line.Contains(':')).Select(line => line.Split(':')[0])];
    }

    [Theory]
    [InlineData("SLOTS", "[[0 16383 [a 1 ID {}]]]")]
    [InlineData(
        "SHARDS", "[{slots [0 16383] nodes [{id ID port 1 ip a endpoint a role master replication-offset 0 health online}]}]")]
    [InlineData("NODES", "ID a:1@0 myself,master - 0 0 1 connected 0-16383\n")]
    [InlineData("myid", "ID")]
    [InlineData("INFO", "cluster_state:ok\r\ncluster_slots_assigned:16384\r\n")]
    [InlineData("KEYSLOT a{foo}", "12182")]
    [InlineData("KEYSLOT", "ERR wrong number of arguments for 'cluster|keyslot' command")]
    [InlineData("FAILOVER", "ERR unknown subcommand")]
    public async Task CLUSTER_answers_in_the_forms_of_Redis_and_leaves_out_nodes_without_the_port(string words, string expected)
    {
        _there[B] = _there[C] = "";
        Assert.StartsWith(
            expected.Replace("ID", $"{A}".PadRight(40, '0'), StringComparison.Ordinal), await Ask($"CLUSTER {words}"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_an_address_reports_what_to_set()
    {
        _there[A] = "";
        Assert.EndsWith(
            "set kv-store.listeners.resp.cluster.public-address", await Ask("CLUSTER SLOTS"), StringComparison.Ordinal);
    }

    private static Ring Placed(KeyPlacement placement) => RingPlanner.Create(
        new ClusterId(1, 1), new[] { A, B, C }.Select(node => RingMember.Of(node, $"{node}:1")), 64,
        buckets: new BucketCatalogue([BucketDefinition.Default(3) with { Placement = placement }], []));

    private static RespCommandInfo OfKey(string name, CommandFlags flags) =>
        RespCommandGroup.Generic.Sync(name, 2, flags, "", _ => RespReply.Ok) with { Keys = KeyPositions.One };

    private static int SlotOf(string key) => HashSlot.Of(Key.Of(key).Span);

    private static string Text(RespReply reply) => reply switch
    {
        RespReply.Array list => $"[{string.Join(' ', list.Items.Select(Text))}]",
        RespReply.Map map => $"{{{string.Join(' ', map.Entries.Select(entry => $"{Text(entry.Key)} {Text(entry.Value)}"))}}}",
        RespReply.Bulk bulk => RespArguments.Text(bulk.Bytes),
        RespReply.Integer number => $"{number.Value}",
        RespReply.Error error => $"{error.Code} {error.Text}",
        RespReply.Verbatim text => text.Text,
        _ => Assert.IsType<RespReply.Simple>(reply).Text,
    };

    private IEnumerable<NodeId> Owners(string key) =>
        _ring.PreferenceList(new BucketKey(BucketName.Default, Key.Of(key)), 3).WriteTargets;

    private async Task<string> Ask(string line)
    {
        var words = line.Split(' ');
        var command = new RespCommand(
            words[0], [.. words[1..].Select(word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word))]);
        var info = Table.Find(command.Name)!;
        if (Table.Refusal(info, command, _session) is { } refused) return Text(refused);
        return Text(
            (await info.Execute(new RespRequest(_session, BucketName.Default, command.Name, command.Arguments, default))).Reply);
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
