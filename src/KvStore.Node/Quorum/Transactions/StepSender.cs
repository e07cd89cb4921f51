using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// Sends transaction steps to their leaders through this node's coordinator, as often as <see cref="RequestAttempts"/> decides.
/// Owned by one actor, which passes it the <see cref="Ended"/> messages.
/// <para>Invariant: each step gets one result, unless the sender has stopped.</para>
/// </summary>
internal sealed class StepSender(RequestSender sender, IActorRef self, ulong session)
{
    private readonly RequestSender _sender = sender;
    private readonly IActorRef _self = self;
    private readonly SessionNumbers _numbers = new();
    private volatile bool _isStopped;

    public void Send(StepRequest request, Action<StepResult> done, int replyLimit = 0, bool isInspection = false) => Send(
        request.Key, request.Step.Encode(), request.Delay, request.Deadline, replyLimit, reply => done(ResultOf(reply)),
        isInspection);

    public void Send(
        BucketKey key, ReadOnlyMemory<byte> request, TimeSpan delay, TimeSpan deadline, int replyLimit, Action<IWireMessage> done,
        bool isInspection = false)
    {
        var number = _numbers.Begin();
        var now = _sender.Time.GetElapsedTime(0);
        var command = new ClientProtocol.RunCommand(new(session, number), key, request, deadline - now)
        {
            Settled = _numbers.Settled,
            ReplyLimit = replyLimit,
            IsInspection = isInspection,
        };
        if (now + delay < deadline) new Step(this, deadline, done).Start(command, delay);
        else _self.Tell(new Ended(this, number, RoutedReplies.NoQuorum(command, RequestResult.NotDone), done));
    }

    public void OnEnded(Ended ended)
    {
        // The actor has restarted since it sent the step, and has forgotten its transaction.
        if (ended.Owner != this) return;
        _numbers.End(ended.Number);
        ended.Done(ended.Reply);
    }

    public void Stop() => _isStopped = true;

    private static StepResult ResultOf(IWireMessage reply) => reply is ClientProtocol.CommandDone command
        ? StepResult.Of(command.Result, command.Failure, command.Answer)
        : new StepResult(StepOutcome.NotDone, Failure: CommandFailure.TooFewPrimaries);

    /// <summary>To the actor that owns the sender: a step has its result.</summary>
    public sealed record Ended(StepSender Owner, ulong Number, IWireMessage Reply, Action<IWireMessage> Done)
        : ILocalMessage, IDeadLetterSuppression;

    private sealed class Step(StepSender owner, TimeSpan deadline, Action<IWireMessage> done) : PendingRequest
    {
        protected override RequestSender Sender => owner._sender;

        protected override bool IsCancelled => owner._isStopped;

        public void Start(ClientProtocol.RunCommand command, TimeSpan delay)
        {
            Request = command;
            SendAfter(delay);
        }

        protected override RequestAttempts PlanAttempts(TimeSpan now) => new(RequestKind.Step, deadline);

        /// <summary>A delayed step of a forgotten transaction would reserve its keys until recovery.</summary>
        protected override object? MessageOf(ClientProtocol.RunCommand command) =>
            IsCancelled ? null : new InternalCommand(command);

        protected override void OnAttemptsEnded(ref ReplyTime time) => End(done);

        /// <summary>The actor throws the failure, so that its supervisor handles it.</summary>
        protected override void Fail(Exception failure) => End(_ => ExceptionDispatchInfo.Throw(failure));

        private void End(Action<IWireMessage> inActor) =>
            owner._self.Tell(new Ended(owner, Request.Request.Sequence, FinalReply(), inActor), ActorRefs.NoSender);
    }
}
