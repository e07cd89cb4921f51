using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Links;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

/// <summary>Tests commands that run on the leader of their keys, on a full node.</summary>
public sealed class CommandsSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone)), IAsyncLifetime
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);
    private KvNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNodes.Start(Sys);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Eight_callers_that_increment_one_key_300_times_each_end_at_2400()
    {
        await Task.WhenAll(Enumerable.Range(1, 8).Select(caller => Task.Run(async () =>
        {
            for (var i = 1UL; i <= 300; i++) AnswerOf(await Run(new RequestId((ulong)caller, i), settled: i - 1, "INCR", "hits"));
        })));
        Assert.Equal(new Reply.Integer(2_400), AnswerOf(await Run(new RequestId(9, 1), settled: 0, "INCRBY", "hits", "0")));
    }

    [Fact]
    public async Task Of_eight_callers_that_want_a_lock_one_gets_it()
    {
        var answers = await Task.WhenAll(Enumerable.Range(1, 8).Select(
            caller => Run(new RequestId((ulong)caller, 1), settled: 0, "SET", "lock", $"caller-{caller}", "NX", "PX", "30000")));
        Assert.Single(answers, answer => AnswerOf(answer) == Reply.Ok);
    }

    [Fact]
    public async Task A_command_that_is_sent_again_is_answered_and_not_run_again()
    {
        var id = new RequestId(1, 1);
        Assert.Equal(Reply.One, AnswerOf(await Run(id, settled: 0, "INCR", "hits")));
        Assert.Equal(Reply.One, AnswerOf(await Ask(RequestOf(id, settled: 0, "INCR", "hits") with { IsRepeat = true })));
        Assert.Equal(new Reply.Integer(2), AnswerOf(await Run(new RequestId(1, 2), settled: 1, "INCR", "hits")));
    }

    [Fact]
    public async Task A_repeated_command_with_no_cached_reply_is_unknown_and_not_run()
    {
        var answer = await Ask(RequestOf(new RequestId(1, 1), settled: 0, "INCR", "hits") with { IsRepeat = true });
        Assert.Equal((RequestResult.Unknown, CommandFailure.Forgotten), (answer.Result, answer.Failure));
        Assert.Equal(Reply.One, AnswerOf(await Run(new RequestId(1, 2), settled: 0, "INCR", "hits")));
    }

    [Fact]
    public async Task An_invalid_command_is_refused_with_a_message()
    {
        var request = RequestOf(new RequestId(1, 1), settled: 0, "DANCE", "hits");
        var refused = Assert.IsType<ClientProtocol.BadRequest>(await _node.Coordinator.Ask<IWireMessage>(request, Budget));
        Assert.Contains("does not support the command DANCE; nothing was done", refused.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_from_a_node_that_this_one_does_not_reach_yet_is_to_be_sent_again()
    {
        var backlog = new ReplyBacklog(NodeId.None, maxBytes: 1 << 20, new LinkCounters());
        _node.Coordinator.Tell(
            new PeerRequest(RequestOrigin.OfPeer(NodeId.None), RequestOf(new RequestId(1, 1), settled: 0, "INCR", "hits")),
            new PeerReplyAddress(TestActor, default, LinkAddresses.ForReplies(backlog, hasShards: false)));
        var done = Assert.IsType<ClientProtocol.CommandDone>(ExpectMsg<PeerLinkActor.Answer>(Budget).Message);
        Assert.Equal((RequestResult.NotDone, CommandFailure.Unreachable), (done.Result, done.Failure));
    }

    [Theory]
    [InlineData(29, true)]
    [InlineData(30, false)]
    public void An_atomic_command_is_not_started_when_earlier_commands_in_its_batch_have_used_up_its_time(int seconds, bool runs)
    {
        Assert.True(ReceivedCommand.TryRead(
            RequestOf(new RequestId(1, 1), settled: 0, "MSETNX", "late", "1"), TimeSpan.Zero, out var sent, out _));
        KeyValue?[] key = [KeyValue.Nothing];
        var answer = sent.Run(sent.Keys, key, new CommandContext(1, 0, 100, () => TimeSpan.FromSeconds(seconds))).Reply;
        Assert.Equal((runs, runs), (key[0] is not null, answer is not Reply.Error { Code: "TRYAGAIN" }));
    }

    [Theory]
    [InlineData("for i = 1, 1e4 do end", "Integer")]
    [InlineData("local a, b = ('x'):rep(4e6), ('x'):rep(4e6) while a == b do end", "ran too long")]
    public void A_script_is_stopped_by_its_processor_time_and_not_by_a_pause_of_the_machine(string script, string reply)
    {
        Assert.True(ReceivedCommand.TryRead(
            RequestOf(new RequestId(1, 1), settled: 0, "EVAL", $"{script} return 1", "0"), TimeSpan.Zero, out var sent, out _));
        var looks = 0;
        var at = new CommandContext(1, 0, 100, () => TimeSpan.FromMinutes(looks++));
        KeyValue?[] key = [KeyValue.Nothing];
        Assert.Contains(reply, $"{sent.Run(sent.Keys, key, at).Reply}", StringComparison.Ordinal);
    }

    private static Reply AnswerOf(ClientProtocol.CommandDone done)
    {
        Assert.Equal(RequestResult.Done, done.Result);
        Assert.True(ReplyCodec.TryRead(done.Answer, out var answer));
        return answer;
    }

    private Task<ClientProtocol.CommandDone> Run(RequestId id, ulong settled, string name, params string[] arguments) =>
        Ask(RequestOf(id, settled, name, arguments));

    private Task<ClientProtocol.CommandDone> Ask(ClientProtocol.RunCommand request) =>
        _node.Coordinator.Ask<ClientProtocol.CommandDone>(request, Budget);

    private static ClientProtocol.RunCommand RequestOf(RequestId id, ulong settled, string name, params string[] arguments)
    {
        var invocation = new Invocation(
            name, [.. arguments.Select(argument => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(argument))]);
        var bytes = new byte[InvocationCodec.MaxSize(invocation)];
        var length = InvocationCodec.Write(bytes, invocation);
        var key = new BucketKey(BucketName.Default, Key.Of(arguments[0]));
        return new ClientProtocol.RunCommand(id, key, bytes.AsMemory(0, length), Budget) { Settled = settled };
    }
}
