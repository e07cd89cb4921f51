using System.Text;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Slots;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests the commands that clients send on connecting to identify the server. They depend on the replies.</summary>
public sealed class ConnectingSpec : IDisposable
{
    private readonly ListenerMetrics _metrics = new();
    private readonly RespSession _session = TestAccounts.Session();

    [Theory]
    [InlineData("databases", "databases 16")]
    [InlineData("DataBases", "databases 16")]
    [InlineData("data*", "databases 16")]
    [InlineData("timeout maxclients", "maxclients 7 timeout 0")]
    [InlineData("slave-read-only", "slave-read-only no")]
    [InlineData("slowlog-log-* latency-*", "slowlog-log-slower-than 10000 latency-monitor-threshold 0")]
    [InlineData("nothing-known", "")]
    public async Task CONFIG_GET_reports_the_values_of_this_server(string patterns, string expected)
    {
        var found = Assert.IsType<RespReply.Map>(await Ask($"CONFIG GET {patterns}"));
        Assert.Equal(expected, string.Join(' ', found.Entries.Select(entry => $"{Text(entry.Key)} {Text(entry.Value)}")));
    }

    [Theory]
    [InlineData("CONFIG SET databases 2",
        "CONFIG SET failed (possibly related to argument 'databases') - can't set immutable config; "
        + "settings are changed in the node's configuration file, not here; nothing was changed")]
    [InlineData("CONFIG GET", "wrong number of arguments for 'config|get' command")]
    [InlineData("SELECT 16", "DB index is out of range")]
    [InlineData("CLUSTER INFO", "This instance has cluster support disabled")]
    [InlineData("CLUSTER NODES", "This instance has cluster support disabled")]
    [InlineData("READONLY", "This instance has cluster support disabled")]
    public async Task Unsupported_requests_get_the_error_texts_of_redis_server(string command, string words) =>
        Assert.Equal(words, Assert.IsType<RespReply.Error>(await Ask(command)).Text);

    [Fact]
    public async Task The_cluster_port_has_one_database()
    {
        _session.Slots = new SlotClient(
            new SlotDirectory(
                NodeId.None, BucketName.Default, () => Listener().Spaces.Ring, _ => null, _ => false, TimeProvider.System));
        Assert.Equal("SELECT is not allowed in cluster mode", Assert.IsType<RespReply.Error>(await Ask("SELECT 1")).Text);
        Assert.Equal("1", Text(Assert.IsType<RespReply.Map>(await Ask("CONFIG GET databases")).Entries[0].Value));
    }

    [Theory]
    [InlineData("FLUSHDB")]
    [InlineData("FLUSHALL")]
    public async Task Selecting_a_database_that_does_not_exist_never_leads_to_emptying_another(string flush)
    {
        await Ask("SELECT 16");
        var refused = Assert.IsType<RespReply.Error>(await Ask(flush));
        Assert.StartsWith("this connection has selected a database that does not exist", refused.Text, StringComparison.Ordinal);
        await Ask("SELECT 0");
        await Ask("SELECT 16");
        Assert.True(_session.HasSelected);
    }

    [Theory]
    [InlineData("CLIENT HELP", "CLIENT: Manages connections: ID, INFO, LIST")]
    [InlineData("COMMAND HELP", "COMMAND: Describes the commands: COUNT, LIST")]
    public async Task Every_HELP_subcommand_that_an_error_names_exists(string command, string words)
    {
        var help = Assert.IsType<RespReply.Array>(await Ask(command));
        Assert.StartsWith(words, Assert.IsType<RespReply.Simple>(Assert.Single(help.Items)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replication", "role:master")]
    [InlineData("persistence", "loading:0")]
    [InlineData("memory", "maxmemory_policy:noeviction")]
    [InlineData("server", "redis_mode:standalone")]
    [InlineData("stats", "total_commands_processed:0")]
    [InlineData("server", "uptime_in_days:0")]
    public async Task INFO_has_the_lines_that_clients_look_for(string section, string line) =>
        Assert.Contains(line, Assert.IsType<RespReply.Verbatim>(await Ask($"INFO {section}")).Text.Split("\r\n"));

    [Theory]
    [InlineData("LATENCY LATEST", "*0")]
    [InlineData("LATENCY HISTORY command", "*0")]
    [InlineData("LATENCY RESET", ":0")]
    [InlineData("LATENCY DOCTOR", "-unknown subcommand 'DOCTOR'. Try LATENCY HELP.")]
    public async Task Commands_that_monitoring_tools_poll_report_their_features_as_off(string command, string expected) =>
        Assert.Equal(expected, await Ask(command) switch
        {
            RespReply.Integer number => $":{number.Value}",
            RespReply.Array list => $"*{list.Items.Count}",
            RespReply.Simple word => $"+{word.Text}",
            RespReply.Error error => $"-{error.Text}",
            var other => $"{other}",
        });

    [Theory]
    [InlineData("CONFIG GET")]
    [InlineData("KEYS")]
    [InlineData("SCAN 0 MATCH")]
    public async Task A_pattern_longer_than_any_key_needs_is_refused_at_once(string command) => Assert.Equal(
        "a pattern has at most 8192 bytes, and this one has more; nothing was done, ask with a shorter one",
        Assert.IsType<RespReply.Error>(await Ask($"{command} {new string('*', 8193)}")).Text);

    [Fact]
    public void A_connection_begins_in_the_bucket_that_is_set_and_RESET_takes_it_back_there()
    {
        var locks = BucketName.Create("locks");
        var session = new RespConnections(max: 1) { FirstBucket = locks }.TryEnter("test")!;
        Assert.Equal(locks, session.Bucket);
        session.Bucket = BucketName.Default;
        session.Reset();
        Assert.Equal(locks, session.Bucket);
    }

    public void Dispose() => _metrics.Dispose();

    private async Task<RespReply> Ask(string command)
    {
        var words = command.Split(' ').Select(word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word)).ToList();
        var request = new RespRequest(
            _session, BucketName.Default, command.Split(' ')[0].ToUpperInvariant(), words[1..], default);
        return (await Listener().Commands.Find(request.Name)!.Execute(request)).Reply;
    }

    private RespListener Listener()
    {
        var config = ConfigurationFactory.ParseString("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var settings = NodeSettings.Read(config.WithFallback(ConfigurationFiles.Reference));
        var spaces = new KeySpaces(
            new KeyValueGateway(ActorRefs.Nobody, settings), new BucketChanges(ActorRefs.Nobody), () => StaticRing.Of(settings),
            _metrics);
        return new RespListener(spaces, new RespConnections(max: 7), TestAccounts.Open(), () => []);
    }

    private static string Text(RespReply reply) => Encoding.ASCII.GetString(Assert.IsType<RespReply.Bulk>(reply).Bytes.Span);
}
