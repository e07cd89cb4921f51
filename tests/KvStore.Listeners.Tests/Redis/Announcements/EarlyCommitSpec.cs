using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Listeners.Tests.Redis.Commands;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Redis.Announcements;

/// <summary>
/// Sends a part's commit from the thread that delivers the reply to its prepare, as if that thread were preempted meanwhile.
/// </summary>
public sealed class EarlyCommitSpec(RespNode node) : IClassFixture<RespNode>
{
    [Theory]
    [InlineData("default", 1UL)]
    [InlineData(RespNode.Strong, 2UL)]
    public async Task A_part_that_commits_at_once_publishes_its_events_and_messages(string bucket, ulong session)
    {
        using RawRedis client = new(node.RedisPort), subscriber = new(node.RedisPort);
        client.Ask("KV.USE", bucket);
        Assert.Equal("+OK\r\n", client.Ask("SET", "k", "old"));
        client.Ask("CONFIG", "SET", "notify-keyspace-events", "K$");
        subscriber.Say("PSUBSCRIBE *");
        var ring = node.Spaces.Ring;
        var key = new BucketKey(BucketName.Create(bucket), Key.Of("k"));
        var now = node.Spaces.Gateway.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var name = new TransactionName(new RequestId(session, 1), now, ring.PartitionOf(key));
        var script = "redis.call('SET', KEYS[1], 'new') redis.call('PUBLISH', 'news', 'hello')"u8.ToArray();
        var prepare = new TransactionStep(StepKind.Prepare, name)
        {
            Round = 1,
            BucketEpoch = ring.Buckets.Find(key.Bucket)!.CreatedAt,
            Commands = InvocationCodec.Encode(Transaction.Of([], [new("EVAL", [script, "1"u8.ToArray(), key.Key.Memory])])),
        };

        await new EagerCoordinator(node.Spaces.Gateway.Coordinator, key, prepare).Run();

        Assert.Equal("$3\r\nnew\r\n", client.Ask("GET", "k"));
        var messages = new List<string>();
        for (var next = ReplyTree.Of(subscriber.Ask("PING")); next.Items.Length == 4; next = ReplyTree.Of(subscriber.Receive()))
            messages.Add(next.Items[3].Text);
        Assert.Equal(["hello", "set"], messages.Order(StringComparer.Ordinal));
    }

    private sealed class EagerCoordinator(IActorRef coordinator, BucketKey key, TransactionStep prepare) : MinimalActorRef
    {
        private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);

        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private ulong _requests;

        public override ActorPath Path => coordinator.Path / "eager";

        public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

        public Task Run()
        {
            Send(prepare);
            return _ended.Task.WaitAsync(Budget);
        }

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is not ClientProtocol.CommandDone done
                || StepResult.Of(done.Result, done.Failure, done.Answer) is not { Outcome: StepOutcome.Prepared } prepared)
            {
                _ended.SetResult();
                return;
            }

            Send(new TransactionStep(StepKind.Finish, prepare.Name)
            {
                Round = TransactionStep.LastRound,
                Decision = TransactionDecision.Commit([prepared.Stamp]),
            });
        }

        private void Send(TransactionStep step) => coordinator.Tell(
            new InternalCommand(new(new RequestId(prepare.Transaction.Session, ++_requests), key, step.Encode(), Budget)), this);
    }
}
