using System.IO.Pipelines;
using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Http.Api;
using KvStore.Listeners.Tests.Redis;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Ordering;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Requests;

/// <summary>Tests what the requests of one iteration share. The test plays the loop and the coordinator.</summary>
public sealed class RequestBatchingSpec : ActorSpec
{
    private readonly ManualQueue _loop = new();

    [Fact]
    public void Requests_leave_in_order_in_one_message_and_their_replies_share_a_work_item()
    {
        var sender = new PortSender(new Coordinators(TestActor), HangGuard.Timeout, queue: _loop);
        var replies = Reads(3).ConvertAll(read => sender.Send(read, default));
        Assert.True(_loop.RunOne());
        var entries = ExpectMsg<MessageBatch>().Entries;
        Assert.Equal<object>(Reads(3), entries.Select(entry => entry.Message));

        foreach (var entry in entries.Concat(entries)) entry.Sender.Tell(new ClientProtocol.Busy(default));
        Assert.True(_loop.RunOne());
        Assert.All(replies, reply => Assert.True(reply.IsCompletedSuccessfully));
        Assert.False(_loop.RunOne());
    }

    [Fact]
    public void A_reply_that_resumes_other_commands_does_not_delay_the_rest()
    {
        var sender = new PortSender(new Coordinators(TestActor), HangGuard.Timeout, queue: _loop);
        var awaiting = new AwaitingCaller();
        new LeaderRequest(awaiting, onlyReads: true).Start(sender, Reads(2)[0], default);
        var other = sender.Send(Reads(2)[1], default);
        Assert.True(_loop.RunOne());
        foreach (var entry in ExpectMsg<MessageBatch>().Entries) entry.Sender.Tell(new ClientProtocol.Busy(default));

        Assert.True(_loop.RunOne());
        Assert.Equal((false, true), (awaiting.Task.IsCompleted, other.IsCompleted));
        Assert.True(_loop.RunOne());
        Assert.True(awaiting.Task.IsCompleted);
    }

    [Fact]
    public void A_bug_in_the_handling_of_one_reply_fails_only_its_own_request()
    {
        var sender = new PortSender(new Coordinators(TestActor), HangGuard.Timeout, queue: _loop);
        var failing = new FailingCaller();
        var command = sender.NextCommand(Reads(1)[0].Key, new byte[1], HangGuard.Timeout);
        new LeaderRequest(failing, onlyReads: true).Start(sender, command, default);
        var other = sender.Send(Reads(1)[0], default);
        Assert.True(_loop.RunOne());
        foreach (var entry in ExpectMsg<MessageBatch>().Entries)
            entry.Sender.Tell(new ClientProtocol.BadRequest(default, "refused"));

        Assert.True(_loop.RunOne());

        Assert.IsType<InvalidOperationException>(failing.Failure);
        Assert.True(other.IsCompletedSuccessfully);
        Assert.Equal(command.Request.Sequence, sender.NextCommand(command.Key, new byte[1], HangGuard.Timeout).Settled);
    }

    [Fact]
    public void Large_writes_leave_one_at_a_time_and_small_requests_pass_them()
    {
        var sender = new PortSender(new Coordinators(TestActor), HangGuard.Timeout, queue: _loop);
        sender.Attempts.Admission = new AdmissionGate(Sys.Scheduler, HangGuard.Timeout, ceiling: 0);
        using var share = new RequestMemory(1 << 30) { MaxWait = HangGuard.Timeout }.Open();
        ReplyMemory.Current = new ResponseMemory(share);
        var puts = Reads(2).ConvertAll(read => new ClientProtocol.Put(read.Request, read.Key, new byte[2 << 20], read.Budget));
        foreach (var put in puts) _ = sender.Send(put, default);
        ReplyMemory.Current = null;
        foreach (var put in puts)
        {
            _ = sender.Send(Reads(1)[0], default);
            _loop.RunAll();
            var entries = ExpectMsg<MessageBatch>().Entries;
            Assert.Same(put, Assert.Single(entries.Select(entry => entry.Message).OfType<ClientProtocol.Put>()));
            foreach (var entry in entries) entry.Sender.Tell(new ClientProtocol.Busy(default));
            Assert.True(_loop.RunOne());
        }
    }

    [Fact]
    public async Task A_command_that_times_out_in_a_burst_is_repeated_once_under_its_id_and_a_refusal_stays_unknown()
    {
        var sender = new PortSender(TestActor, HangGuard.Timeout) { FirstReplyLimit = () => 1 };
        ReplyMemory.Current = new ContendedMemory();
        var reply = sender.Run(Reads(1)[0].Key, new byte[1], TimeSpan.FromSeconds(5), default);
        var first = ExpectMsg<ClientProtocol.RunCommand>();
        LastSender.Tell(
            new ClientProtocol.CommandDone(first.Request, RequestResult.Unknown, CommandFailure.TooFewPrimaries, default));

        var second = ExpectMsg<ClientProtocol.RunCommand>();
        Assert.Equal((first.Request, true, 4 * first.Budget), (second.Request, second.IsRepeat, second.Budget));
        LastSender.Tell(new ClientProtocol.Busy(first.Request));
        Assert.Equal(RequestResult.Unknown, Assert.IsType<ClientProtocol.CommandDone>(await reply).Result);
    }

    [Fact]
    public async Task A_read_without_memory_of_its_own_reserves_its_large_reply_from_the_node()
    {
        var memory = RequestMemory.OfNode(10 << 20);
        var sender = new PortSender(TestActor, HangGuard.Timeout) { FirstReplyLimit = () => 1, Memory = memory };
        var reply = sender.Send(Reads(1)[0], default);
        var get = ExpectMsg<ClientProtocol.Get>(first => first.ReplyLimit == 1);
        LastSender.Tell(new ReplyShortage(1 << 20).ReplyTo(get.Request));

        ExpectMsg<ClientProtocol.Get>(second => second.ReplyLimit >= 1 << 20);
        Assert.InRange(memory.Held, 2 << 20, 3 << 20);
        LastSender.Tell(new ClientProtocol.Busy(get.Request));

        await reply;
        Assert.Equal(0, memory.Held);
    }

    [Fact]
    public void Requests_form_batches_of_a_limited_size()
    {
        var sender = new PortSender(new Coordinators(TestActor), HangGuard.Timeout, queue: _loop);
        var reads = Reads(BatchProtocol.MaxEntries + 1);
        foreach (var read in reads) _ = sender.Send(read, default);
        Assert.True(_loop.RunOne());
        Assert.Equal<object>(reads[..^1], ExpectMsg<MessageBatch>().Entries.Select(entry => entry.Message));
        ExpectMsg(reads[^1]);
    }

    [Fact]
    public async Task A_run_is_answered_in_order_and_holds_only_the_memory_of_unanswered_commands()
    {
        var node = new RequestMemory(1 << 30);
        var pipe = new Pipe();
        var callers = new List<IKeyCaller>();
        var limits = new RespLimits { Memory = node };
        var command = RespCommandGroup.Server.Sync("ONE", 2, CommandFlags.None, "", _ => RespReply.Ok) with { TryStart = Hold };
        using var memory = new ConnectionMemory(limits);
        using var metrics = new ListenerMetrics();
        var table = TestAccounts.Table([command]);
        var pipeline = new RespPipeline(table, TestAccounts.Session(), pipe.Writer, limits, memory, metrics)
        {
            Queued = new CommandQueue(new ConnectionTurns(gate: null, _loop), _loop, TimeProvider.System),
        };
        var writing = pipeline.WriteReplies(default);
        var value = new string('v', 5000);
        Reply[] replies = [Reply.Ok, Reply.None, new Reply.Bytes(Encoding.ASCII.GetBytes(value)), new Reply.Integer(-7)];
        for (byte key = 0; key < replies.Length; key++)
            await pipeline.Begin(new RespCommand("ONE", [new[] { key }]), hasMoreInput: true, default);
        pipeline.EndPass();
        Assert.True(_loop.RunOne());
        Assert.Equal(replies.Length * RequestMemory.MinRequestBytes, node.Held);

        for (var i = replies.Length - 1; i >= 0; i--) callers[i].OnOutcome(replies[i], pipeline.Time.GetTimestamp());
        var expected = $"+OK\r\n$-1\r\n$5000\r\n{value}\r\n:-7\r\n";
        Assert.Equal(expected, Encoding.ASCII.GetString((await pipe.Reader.ReadAtLeastAsync(expected.Length)).Buffer));
        Assert.Equal(0, node.Held);
        pipeline.Complete();
        await writing;

        bool Hold(RespRequest _, IKeyCaller caller)
        {
            callers.Add(caller);
            return true;
        }
    }

    [Fact]
    public void No_memory_is_taken_ahead_once_half_is_in_use()
    {
        var node = new RequestMemory(1 << 20);
        using var memory = new ConnectionMemory(new RespLimits { Memory = node });
        Assert.True(memory.TryTake(node.Limit / 2, expectsMore: false));
        Assert.False(memory.TryTake(1, expectsMore: true));
        memory.Change(-node.Limit / 2);
        Assert.Equal(0, node.Held);
    }

    private static List<ClientProtocol.Get> Reads(int count) =>
    [
        .. Enumerable.Range(1, count).Select(i => new ClientProtocol.Get(
            new RequestId(1, (ulong)i), new BucketKey(BucketName.Default, Key.Of($"{i}")), HangGuard.Timeout)),
    ];

    private sealed class FailingCaller : IKeyCaller
    {
        public Exception? Failure { get; private set; }

        public bool IsAwaited => false;

        public bool HasMemory => false;

        public ReplyMemory? Memory => null;

        public void OnOutcome(Outcome<Reply> outcome, long timestamp) => throw new InvalidOperationException("planted");

        public void OnFailure(Exception failure) => Failure = failure;
    }

    private sealed class ContendedMemory : ReplyMemory
    {
        public override bool IsPatient => true;

        public override bool IsContended => true;

        protected override bool Continues(int refusals) => true;

        protected override Task<bool> Take(long bytes) => Task.FromResult(false);

        protected override void Return(long taken, long kept)
        {
        }
    }

    private sealed class Coordinators(IActorRef actor) : MinimalActorRef, IBatchedAddress
    {
        public override ActorPath Path => actor.Path;

        public override IActorRefProvider Provider => ((IInternalActorRef)actor).Provider;

        public IActorRef Resolve(ref object message, ref IActorRef? sender) => actor;
    }
}
