using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Sending;
using KvStore.Node.Tables;
using KvStore.Node.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Tests.Routing;

public sealed class StoppedSenderSpec : ActorSpec
{
    private static readonly BucketKey SomeKey = new(BucketName.Default, Key.Of("k"));
    private static readonly TimeSpan Never = TimeSpan.FromDays(10_000);

    [Fact]
    public async Task A_call_fails_instead_of_hanging_if_the_scheduler_has_shut_down()
    {
        var sender = new RequestSender(() => TestActor, new NoTimers(), ThreadPoolQueue.Instance);
        var call = new PendingInternalRequest(sender, RequestKind.IdempotentTableCall, Never);

        var reply = call.Run(new ClientProtocol.RunCommand(new RequestId(1, 1), SomeKey, new byte[1], HangGuard.Timeout));

        await Assert.ThrowsAsync<ObjectDisposedException>(() => reply.WaitAsync(HangGuard.Timeout));
    }

    [Fact]
    public void The_step_of_a_stopped_actor_ends_without_reaching_the_coordinator()
    {
        var steps = new StepSender(RequestSender.OfNode(Sys, () => TestActor), TestActor, session: 1);
        steps.Stop();

        steps.Send(SomeKey, new byte[1], TimeSpan.Zero, Never, replyLimit: 0, done: _ => { });

        ExpectMsg<StepSender.Ended>();
    }

    private sealed class NoTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            throw new ObjectDisposedException("scheduler");
    }
}
