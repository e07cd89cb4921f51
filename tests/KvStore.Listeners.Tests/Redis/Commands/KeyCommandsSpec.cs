using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Server;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests key commands on a real node: each command's effect is visible to the next, in every kind of bucket.</summary>
public sealed class KeyCommandsSpec : IAsyncLifetime, IDisposable
{
    private static readonly BucketName Strong = BucketName.Create("strong");

    private readonly ActorSystem _system = TestNodes.NewSystem("key-commands", TestNodes.ConfigOf(TestNodes.Alone));
    private readonly ListenerMetrics _metrics = new();
    private RespListener? _listener;

    [Theory]
    [InlineData("default")]
    [InlineData("strong")]
    public async Task Each_command_sees_the_result_of_the_one_before(string bucket)
    {
        await Answers(
            bucket, ("SET k 10", "+OK"), ("INCR k", ":11"), ("APPEND k 0", ":3"), ("GETSET k v", "$3 110"), ("SETNX k w", ":0"),
            ("SET k w XX GET", "$1 v"), ("GETDEL k", "$1 w"), ("GET k", "$-1"), ("SET k v XX", "$-1"), ("EXISTS k", ":0"),
            ("MSET a 1 b 2 a 3", "+OK"), ("MGET a b c", "*3 $1 3 $1 2 $-1"), ("EXISTS a a b c", ":3"), ("DEL a a b c", ":2"),
            ("DEL a", ":0"), ("INCR k", ":1"), ("INCRBY k x", "-ERR value is not an integer or out of range"), ("GET k", "$1 1"),
            ("PERSIST k", ":0"), ("TTL k", ":-1"), ("MEMORY USAGE k", ":2"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData("strong")]
    public Task An_expiry_stays_until_it_is_changed(string bucket) => Answers(
        bucket, ("SET k 10 PXAT 9000000000000", "+OK"), ("INCR k", ":11"), ("SET k 12 KEEPTTL", "+OK"),
        ("PEXPIRETIME k", ":9000000000000"), ("EXPIREAT k 8000000000 GT", ":0"), ("GETEX k EXAT 8000000000", "$2 12"),
        ("EXPIRETIME k", ":8000000000"), ("PERSIST k", ":1"), ("TTL k", ":-1"), ("PEXPIREAT k 1", ":1"), ("TTL k", ":-2"),
        ("SETEX k 0 v", "-ERR invalid expire time in 'setex' command"));

    [Fact]
    public Task A_strong_key_is_written_as_the_version_that_was_read() => Answers(
        "strong",
        ("KV.PUT k v VERSION 0", "*4 $5 value $1 v $7 version :1"),
        ("KV.PUT k w VERSION 0", "-MISMATCH the key has version 1; nothing was changed, read it and decide again"),
        ("KV.GET k", "*4 $5 value $1 v $7 version :1"),
        ("KV.DEL k VERSION 1", "*4 $5 value $-1 $7 version :2"),
        ("KV.PUT k w version 2", "*4 $5 value $1 w $7 version :3"),
        ("KV.PUT k x VERSION 3 PXAT 9000000000000", "*4 $5 value $1 x $7 version :4"),
        ("PEXPIRETIME k", ":9000000000000"),
        ("GET k", "$1 x"));

    [Fact]
    public async Task A_delete_with_the_empty_context_of_a_new_key_deletes_nothing_in_an_lww_bucket()
    {
        await Answers("lww", ("SET k unseen", "+OK"));
        Assert.StartsWith("*", await Ask("lww", "KV.DEL k CONTEXT "), StringComparison.Ordinal);
        await Answers("lww", ("GET k", "$6 unseen"));
        await Ask("lww", "KV.DEL k");
        await Answers("lww", ("GET k", "$-1"));
    }

    [Fact]
    public async Task Increments_at_the_same_time_all_count_in_a_strong_bucket()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Ask("strong", "INCR hits")));
        Assert.Equal(Enumerable.Range(1, 20).Select(count => $":{count}").Order(), answers.Order());
    }

    public async Task InitializeAsync()
    {
        ImmutableArray<BucketDefinition> buckets =
        [
            BucketDefinition.Default(1),
            new(BucketName.Create("lww"), RingEpoch.None, BucketPolicy.LastWriterWins, Quorum.OfMajorities(1), defaultTtl: null),
            new(Strong, RingEpoch.None, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false), defaultTtl: null),
        ];
        var node = await TestNodes.Start(_system, buckets: new BucketCatalogue(buckets, []));
        var gateway = new KeyValueGateway(node.Coordinator, node.Settings);
        var spaces = new KeySpaces(gateway, new BucketChanges(node.RingOwner), () => node.Ring, _metrics);
        _listener = new RespListener(spaces, new RespConnections(max: 1), TestAccounts.Open(), () => []);
    }

    public async Task DisposeAsync() => await _system.Terminate();

    public void Dispose() => _metrics.Dispose();

    private async Task Answers(string bucket, params (string Command, string Answer)[] expected)
    {
        foreach (var (command, answer) in expected)
            Assert.Equal($"{command}: {answer}", $"{command}: {await Ask(bucket, command)}");
    }

    /// <summary>The reply in one line.</summary>
    private async Task<string> Ask(string bucket, string command)
    {
        var words = command.Split(' ').Select(word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word)).ToList();
        var request = new RespRequest(
            TestAccounts.Session(), BucketName.Create(bucket), command.Split(' ')[0], words[1..],
            default);
        var output = new ArrayBufferWriter<byte>();
        RespWriter.Write(output, (await _listener!.Commands.Find(request.Name)!.Execute(request)).Reply, RespVersion.Resp2);
        return Encoding.ASCII.GetString(output.WrittenSpan).TrimEnd('\r', '\n').Replace("\r\n", " ", StringComparison.Ordinal);
    }
}
