using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// Sends transaction steps to their leaders through this node's coordinator, as often as <see cref="RequestAttempts"/> decides.
/// Owned by one actor, which passes it the <see cref="Tagged"/> messages.
/// <para>Invariant: each step gets one result.</para>
/// </summary>
internal sealed class StepSender(Alarms alarms, Func<IActorRef> coordinator, IActorRef self, ulong session)
{
    private readonly Dictionary<long, Sent> _sent = [];
    private readonly SessionNumbers _numbers = new();

    public void Send(StepRequest request, Action<StepResult> done, int replyLimit = 0, bool isInspection = false) => Send(
        request.Key, request.Step.Encode(), request.Delay, request.Deadline, replyLimit, reply => done(ResultOf(reply)),
        isInspection);

    public void Send(
        BucketKey key, ReadOnlyMemory<byte> request, TimeSpan delay, TimeSpan deadline, int replyLimit, Action<IWireMessage> done,
        bool isInspection = false)
    {
        var number = _numbers.Begin();
        var command = new ClientProtocol.RunCommand(new(session, number), key, request, default)
        {
            ReplyLimit = replyLimit,
            IsInspection = isInspection,
        };
        var sent = _sent[(long)number] = new Sent(command, deadline, new TaggedRef(self, (long)number), done);
        if (alarms.Now + delay < deadline) AttemptAfter(sent, delay);
        else End(sent);
    }

    public void OnMessage(Tagged message)
    {
        if (!_sent.TryGetValue(message.Tag, out var sent) || (message.Answer is Alarm alarm && alarm != sent.Alarm)) return;
        if (sent.Attempts.IsInFlight) OnReply(sent, message.Answer as IWireMessage);
        else if (message.Answer is Alarm) Attempt(sent);
    }

    public void Stop()
    {
        foreach (var sent in _sent.Values) alarms.Cancel(sent.Alarm);
    }

    private static StepResult ResultOf(IWireMessage reply) => reply is ClientProtocol.CommandDone command
        ? StepResult.Of(command.Result, command.Failure, command.Answer)
        : new StepResult(StepOutcome.NotDone, Failure: CommandFailure.TooFewPrimaries);

    private void AttemptAfter(Sent sent, TimeSpan pause)
    {
        if (pause > TimeSpan.Zero) alarms.Set(ref sent.Alarm, pause, sent.Address);
        else Attempt(sent);
    }

    private void Attempt(Sent sent)
    {
        if (sent.Attempts.Begin(alarms.Now) is not { } budget)
        {
            End(sent);
            return;
        }

        alarms.Set(ref sent.Alarm, budget + RequestAttempts.Grace, sent.Address);
        var command = sent.Command with { Budget = budget, Settled = _numbers.Settled };
        coordinator().Tell(new InternalCommand(sent.Attempts.CommandFor(command, budget)), sent.Address);
    }

    private void OnReply(Sent sent, IWireMessage? reply)
    {
        sent.LastReply = reply;
        if (sent.Attempts.OnReply(RoutedReplies.KindOf(reply), alarms.Now) is { } pause) AttemptAfter(sent, pause);
        else End(sent);
    }

    private void End(Sent sent)
    {
        var number = sent.Command.Request.Sequence;
        _sent.Remove((long)number);
        _numbers.End(number);
        alarms.Cancel(sent.Alarm);
        sent.Done(sent.Attempts.FinalReply(sent.Command, sent.LastReply));
    }

    private sealed record Sent(
        ClientProtocol.RunCommand Command, TimeSpan Deadline, IActorRef Address, Action<IWireMessage> Done)
    {
        public RequestAttempts Attempts = new(RequestKind.Step, Deadline);
        public Alarm? Alarm;
        public IWireMessage? LastReply;
    }
}
