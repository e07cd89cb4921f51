using System.Buffers;
using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Server;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>
/// Commands on many keys read only as many at a time as fit in memory. The test's coordinator returns the same value for every
/// key.
/// </summary>
public sealed class ManyKeyCommandsSpec : ActorSpec
{
    private static readonly NodeId Node = new(1, 1);
    private readonly ListenerMetrics _metrics = new();
    private readonly Coordinator.Counts _counts = new();

    [Fact]
    public async Task The_values_of_many_keys_come_in_their_order_and_are_read_by_a_bounded_window()
    {
        var reply = Assert.IsType<RespReply.Array>(await Execute("MGET", keys: 200, valueBytes: 1000));
        Assert.Equal(200, reply.Items.Count);
        Assert.All(reply.Items, item => Assert.Equal(1000, Assert.IsType<RespReply.Bulk>(item).Bytes.Length));
        Assert.InRange(_counts.MaxAtOnce, 2, 64);
    }

    [Fact]
    public async Task A_reply_above_the_size_limit_is_refused_before_all_is_read()
    {
        var refused = Assert.IsType<RespReply.Error>(await Execute("MGET", keys: 2000, valueBytes: 1024 * 1024));
        Assert.Equal("the values together have more than 67108864 bytes, which is too much for one reply; nothing was changed. "
            + "Ask for fewer keys at a time.", refused.Text);
        Assert.InRange(_counts.Reads, 65, 130);
    }

    [Fact]
    public async Task A_count_of_many_keys_uses_a_bounded_window_too()
    {
        Assert.Equal(new RespReply.Integer(200), await Execute("EXISTS", keys: 200, valueBytes: 1000));
        Assert.InRange(_counts.MaxAtOnce, 2, 64);
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _metrics.Dispose();
    }

    private Task<RespReply> Execute(string command, int keys, int valueBytes) =>
        Execute(command, [.. Enumerable.Range(0, keys).Select(i => $"key {i}")], valueBytes);

    private async Task<RespReply> Execute(string command, string[] words, int valueBytes)
    {
        var config = TestNodes.ConfigOf("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var settings = NodeSettings.Read(config);
        var first = RingPlanner.Create(new ClusterId(1, 1), [RingMember.Of(Node, "10.0.0.1:4053")], 64, 1);
        var ring = new Ring(first.Cluster, first.Epoch, 1, first.Members, first.Owners) { Level = ClusterVersion.Highest };
        var coordinator = Sys.ActorOf(Props.Create(() => new Coordinator(_counts, valueBytes)));
        var spaces = new KeySpaces(
            new KeyValueGateway(coordinator, settings), new BucketChanges(ActorRefs.Nobody), () => ring, _metrics);
        var listener = new RespListener(spaces, new RespConnections(max: 1), TestAccounts.Open(), () => []);
        var names = words.Select(word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word)).ToList();
        var request = new RespRequest(
            TestAccounts.Session(), BucketName.Default, command, names, default);
        return (await listener.Commands.Find(command)!.Execute(request)).Reply;
    }

    /// <summary>Replies only when no more requests arrive, so that concurrent requests are pending together.</summary>
    private sealed class Coordinator : ReceiveActor
    {
        private readonly Queue<(IActorRef Requester, ClientProtocol.IClientRequest Request)> _open = [];

        public Coordinator(Counts counts, int valueBytes)
        {
            var dot = new Dot(Incarnation.Of(Node, 1, 1), 1);
            var state = SiblingSet.Of(VersionVector.Of(dot), [Sibling.OfValue(dot, new byte[valueBytes])]);
            Receive<ClientProtocol.IClientRequest>(request =>
            {
                _open.Enqueue((Sender, request));
                if (request is ClientProtocol.Get) counts.Reads++;
                counts.MaxAtOnce = Math.Max(counts.MaxAtOnce, _open.Count);
                Self.Tell(AnswerOne.Instance);
            });
            Receive<AnswerOne>(_ =>
            {
                var (requester, request) = _open.Dequeue();
                requester.Tell(new ClientProtocol.GetDone(request.Request, GetResult.Done, state, default));
            });
        }

        /// <summary>The coordinator's counters, to be read after all replies were sent.</summary>
        public sealed class Counts
        {
            public int Reads { get; set; }

            public int MaxAtOnce { get; set; }
        }

        private sealed class AnswerOne
        {
            public static readonly AnswerOne Instance = new();
        }
    }
}
