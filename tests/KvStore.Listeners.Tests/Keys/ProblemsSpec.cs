using System.Buffers;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Listeners.Tests.Redis;
using KvStore.Node.Calls;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Server;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Keys;

/// <summary>
/// Tests the advice that a client receives when the outcome of its write is unknown, as it is for every write here.
/// </summary>
public sealed class ProblemsSpec : ActorSpec
{
    private const string Again = "the write may or may not be applied, writing it again is safe";
    private const string Look = ": read the key to find out";
    private readonly ListenerMetrics _metrics = new();

    [Theory]
    [InlineData("SET k v", Again)]
    [InlineData("SET k v EX 10", Again)]
    [InlineData("MSET k v", Again)]
    [InlineData("DEL k", Look)]
    [InlineData("KV.PUT k v CONTEXT AQAB", Again)]
    [InlineData("KV.DEL k", Again)]
    [InlineData("KV.PUT k v", Look)]
    [InlineData("INCR k", Look)]
    [InlineData("DECR k", Look)]
    [InlineData("APPEND k 1", Look)]
    [InlineData("GETSET k v", Look)]
    [InlineData("GETDEL k", Look)]
    [InlineData("SET k v XX", Look)]
    [InlineData("SETNX absent v", Look)]
    public async Task Only_an_idempotent_write_is_reported_as_safe_to_retry(string command, string words)
    {
        var error = await ErrorOf(command);
        Assert.Equal("UNKNOWN", error.Code);
        Assert.EndsWith(words, error.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HGET k f", "TRYAGAIN")]
    [InlineData("SINTER k k", "TRYAGAIN")]
    [InlineData("HSET k f v", "UNKNOWN")]
    [InlineData("SINTERSTORE k k", "UNKNOWN")]
    public async Task A_read_whose_leader_is_silent_is_to_be_tried_again(string command, string code) =>
        Assert.Equal(code, (await ErrorOf(command)).Code);

    [Fact]
    public async Task A_request_to_a_node_that_is_not_ready_is_to_be_tried_again() =>
        Assert.Equal(new RespReply.Error("TRYAGAIN", "not ready"), await ErrorOf("GET early"));

    [Fact]
    public async Task A_leaders_refusal_is_reported() => Assert.Equal("TRYAGAIN", (await ErrorOf("DEL refused")).Code);

    [Fact]
    public async Task The_refusal_of_a_restored_key_makes_no_promise_about_its_batch()
    {
        var batch = new RestoreBatch([new RestoredKey(Key.Of("k"), [new RestoredValue("v"u8.ToArray(), 0)])], Replaces: false);
        var outcome = await new RestoredKeys(Spaces()).Write(BucketName.Default, batch, default);
        Assert.StartsWith("UNKNOWN Full; some keys", $"{outcome.Problem}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_applied_transaction_has_no_reply_that_makes_a_client_repeat_it()
    {
        var fails = RespCommandGroup.Generic.Sync("FAIL", 1, CommandFlags.None, "", _ => new RespReply.Error("CLUSTERDOWN", "x"));
        var transaction = new RespTransaction { Commands = { (TestAccounts.Table([fails]).All.Single(), new("FAIL", [])) } };
        var replies = Assert.IsType<RespReply.Array>(await ReplyTo("EXEC", transaction));
        Assert.Equal(new RespReply.Error("BUSY", "x"), Assert.Single(replies.Items));
    }

    private async Task<RespReply.Error> ErrorOf(string command) => Assert.IsType<RespReply.Error>(await ReplyTo(command));

    private KeySpaces Spaces()
    {
        var config = TestNodes.ConfigOf("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var settings = NodeSettings.Read(config);
        var ring = RingPlanner.Create(new ClusterId(1, 1), [RingMember.Of(new NodeId(1, 1), "10.0.0.1:4053")], 64, 1);
        ring = ring.Next();
        var coordinator = Sys.ActorOf(Props.Create(() => new Coordinator()));
        return new KeySpaces(
            new KeyValueGateway(coordinator, settings), new BucketChanges(ActorRefs.Nobody), () => ring, _metrics);
    }

    private async Task<RespReply> ReplyTo(string command, RespTransaction? transaction = null)
    {
        var listener = new RespListener(Spaces(), new RespConnections(max: 1), TestAccounts.Open(), () => []);
        var parts = command.Split(' ').Select(part => (ReadOnlyMemory<byte>)System.Text.Encoding.ASCII.GetBytes(part)).ToList();
        var request = new RespRequest(
            TestAccounts.Session(), BucketName.Default, command.Split(' ')[0], parts[1..], default) { Transaction = transaction };
        return (await listener.Commands.Find(request.Name)!.Execute(request)).Reply;
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _metrics.Dispose();
    }

    /// <summary>Returns a number for every key but one, and never reaches a quorum for a write.</summary>
    private sealed class Coordinator : ReceiveActor
    {
        public Coordinator()
        {
            var dot = new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), 1);
            var state = SiblingSet.Of(VersionVector.Of(dot), [Sibling.OfValue(dot, "7"u8.ToArray())]);
            Receive<ClientProtocol.Get>(
                get => Sender.Tell(ClientProtocol.BadRequest.Temporary(get.Request, "not ready")),
                get => get.Key.Key == Key.Of("early"));
            Receive<ClientProtocol.Get>(get => Sender.Tell(new ClientProtocol.GetDone(
                get.Request, GetResult.Done, get.Key.Key == Key.Of("absent") ? SiblingSet.Empty : state, default)));
            Receive<ClientProtocol.Put>(put => Sender.Tell(new ClientProtocol.PutDone(
                put.Request, RequestResult.Unknown, PutReason.Timeout, Refusal.None, default, dot)));
            Receive<InternalCommand>(
                run => Sender.Tell(ClientProtocol.BadRequest.Temporary(run.Command.Request, "Full. Nothing was changed.")));
            var refusal = new ArrayBufferWriter<byte>();
            ReplyCodec.Write(refusal, new Reply.Error("TRYAGAIN", "no"));
            Receive<ClientProtocol.RunCommand>(
                run => Sender.Tell(new ClientProtocol.CommandDone(
                    run.Request, RequestResult.Done, CommandFailure.None, refusal.WrittenMemory)),
                run => run.Key.Key.Span.StartsWith("refused"u8));
            Receive<ClientProtocol.RunCommand>(run => Sender.Tell(new ClientProtocol.CommandDone(
                run.Request, RequestResult.Unknown, CommandFailure.TooFewPrimaries, default)));
        }
    }
}
