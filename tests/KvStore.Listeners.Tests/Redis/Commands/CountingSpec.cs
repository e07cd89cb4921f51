using System.Buffers;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;
using KvStore.Http.Contracts;
using KvStore.Node;
using KvStore.Node.Counting;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Redis.Server;
using KvStore.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests DBSIZE, INFO and the bucket list, with a real node and with a coordinator that the test plays.</summary>
public sealed class CountingSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone)), IAsyncLifetime
{
    private static readonly TimeSpan Timeout = HangGuard.Timeout;

    private readonly ListenerMetrics _metrics = new();
    private BucketName _bucket = BucketName.Default;
    private KvNode _node = null!;
    private RespListener _listener = null!;

    [Theory]
    [InlineData(BucketPolicy.Siblings)]
    [InlineData(BucketPolicy.Strong)]
    public async Task DBSIZE_INFO_and_the_bucket_list_count_acknowledged_writes(BucketPolicy policy)
    {
        Open(_node.Coordinator);
        _bucket = BucketName.Create("counted");
        Assert.Null(await _listener.Spaces.Changes.Make(
            new BucketChange.Create(_bucket, policy, Quorum.OfMajorities(1, sloppy: false)), default));
        foreach (var (command, keys) in
            new[] { ("MSET a 1 b 2 c 3", 3), ("SET a 100", 3), ("DEL b", 2), ("SET d 4 EX 9000", 3), ("SET c 3 PXAT 5", 2) })
        {
            await Ask(command);
            Assert.Equal($":{keys}", await Ask("DBSIZE"));
        }
        Assert.EndsWith("# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=0", await Keyspace(), StringComparison.Ordinal);
        Assert.Contains(
            "\"keys\":2,\"bytes\":6,\"items\":0,\"events\":0,", await Counted(Buckets, HasCount), StringComparison.Ordinal);
        await Ask("FLUSHDB");
        Assert.Equal(":0", await Ask("DBSIZE"));
        Assert.EndsWith("# Keyspace", await Keyspace(), StringComparison.Ordinal);

        Task<string> Keyspace() =>
            Counted(() => Ask("INFO keyspace"), info => info.Contains("# Keyspace", StringComparison.Ordinal));

        static bool HasCount(string list) => JsonSerializer.Deserialize<JsonElement>(list).GetProperty("buckets").EnumerateArray()
            .Single(bucket => bucket.GetProperty("name").GetString() == "counted")
            .GetProperty("keys").ValueKind != JsonValueKind.Null;
    }

    [Fact]
    public async Task INFO_and_the_list_of_buckets_answer_without_counts_where_none_come()
    {
        Open(TestActor);
        var info = await Ask("INFO");
        Assert.Contains("redis_version", info, StringComparison.Ordinal);
        Assert.DoesNotContain("Keyspace", info, StringComparison.Ordinal);
        Assert.Contains("\"keys\":null,\"bytes\":null,\"items\":null,\"events\":null", await Buckets(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_open_partitions_are_listed_and_all_callers_during_a_round_share_the_next()
    {
        Open(TestActor);
        Task<string>[] asked = [Ask("DBSIZE"), Ask("DBSIZE"), Ask("DBSIZE")];
        foreach (var keys in (int[])[1, 2])
        {
            await ExpectMsgAsync<CountKeys>(Timeout);
            LastSender.Tell(new KeysCounted(new KeyTotals(keys, 0, 0, 0), []));
        }
        Assert.Equal([":1", ":2", ":2"], await Task.WhenAll(asked));

        var last = Ask("DBSIZE");
        var open = new PartitionId(5);
        await ExpectMsgAsync<CountKeys>(Timeout);
        LastSender.Tell(new KeysCounted(new KeyTotals(40, 0, 0, 0), [open]));
        var list = await ExpectMsgAsync<ClientProtocol.ListKeys>(Timeout);
        Assert.Equal(ScanPosition.Of(open, _node.Ring.PartitionCount), list.From);
        var next = ScanPosition.Of(new PartitionId(6), _node.Ring.PartitionCount);
        LastSender.Tell(new ClientProtocol.KeysListed(
            list.Request, new ListOutcome(GetResult.Done, [new ListedKey(Key.Of("k"), IsAgreed: true)], next)));
        Assert.Equal(":41", await last);
    }

    [Fact]
    public async Task The_list_of_buckets_does_not_wait_for_one_count_before_it_asks_for_the_next()
    {
        Open(TestActor, ListenerRuntime.Machine with { Time = new FakeTimeProvider(DateTimeOffset.UtcNow) });
        var quorum = Quorum.OfMajorities(1, sloppy: false);
        Assert.Null(await _listener.Spaces.Changes.Make(
            new BucketChange.Create(BucketName.Create("second"), BucketPolicy.Siblings, quorum), default));
        var list = Buckets();
        await ExpectMsgAsync<CountKeys>(Timeout);
        var first = LastSender;
        await ExpectMsgAsync<CountKeys>(Timeout);
        var counted = new KeysCounted(new KeyTotals(7, 0, 0, 0), []) { Vacant = DatabaseSet.All };
        first.Tell(counted);
        LastSender.Tell(counted);
        await ExpectMsgAsync<CountKeys>(Timeout);
        LastSender.Tell(counted);
        Assert.Equal(2, (await list).Split("\"keys\":7,").Length - 1);
    }

    [Fact]
    public async Task A_plain_INFO_reuses_the_counts_of_the_last_second_unless_its_connection_has_written()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        Open(_node.Coordinator, ListenerRuntime.Machine with { Time = time });
        var writer = TestAccounts.Session();
        writer.HasWritten = true;
        await Ask("SET a 1");
        Assert.Contains("db0:keys=1,", await Ask("INFO"), StringComparison.Ordinal);

        await Ask("SET b 1");
        Assert.Contains("db0:keys=1,", await Ask("INFO"), StringComparison.Ordinal);
        Assert.Contains("db0:keys=2,", await Ask("INFO", writer), StringComparison.Ordinal);
        await Ask("SET c 1");
        Assert.Contains("db0:keys=3,", await Ask("INFO keyspace"), StringComparison.Ordinal);
        await Ask("SET d 1");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("db0:keys=4,", await Ask("INFO"), StringComparison.Ordinal);
    }

    public async Task InitializeAsync() => _node = await TestNodes.Start(Sys);

    public Task DisposeAsync() => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _metrics.Dispose();
    }

    /// <summary>Returns the first reply that has its counts. A node leaves them out if counting takes two seconds.</summary>
    private static async Task<string> Counted(Func<Task<string>> ask, Func<string, bool> hasCounts)
    {
        using var patience = new CancellationTokenSource(Timeout);
        string reply;
        while (!hasCounts(reply = await ask())) patience.Token.ThrowIfCancellationRequested();
        return reply;
    }

    private void Open(IActorRef coordinator, ListenerRuntime? runtime = null)
    {
        var gateway = new KeyValueGateway(coordinator, _node.Settings, runtime: runtime);
        var spaces = new KeySpaces(gateway, new BucketChanges(_node.RingOwner), () => _node.Ring, _metrics);
        _listener = new RespListener(spaces, new RespConnections(max: 1), TestAccounts.Open(), () => []);
    }

    private async Task<string> Buckets() =>
        JsonSerializer.Serialize(
            ((IValueHttpResult)await BucketEndpoints.List(_node.Ring, Rights.All, _listener.Spaces.Counting)).Value,
            ApiJson.Options);

    private async Task<string> Ask(string command, RespSession? session = null)
    {
        var words = command.Split(' ').Select(word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word)).ToList();
        var request = new RespRequest(
            session ?? TestAccounts.Session(), _bucket, command.Split(' ')[0], words[1..], default);
        var output = new ArrayBufferWriter<byte>();
        RespWriter.Write(output, (await _listener.Commands.Find(request.Name)!.Execute(request)).Reply, RespVersion.Resp2);
        return Encoding.ASCII.GetString(output.WrittenSpan).TrimEnd();
    }
}
