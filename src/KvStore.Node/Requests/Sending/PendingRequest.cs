using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Node.Addresses;
using KvStore.Node.Routing;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Sending;

/// <summary>
/// A request to this node's coordinator: from a port, on a table, or the step of a transaction. It sends and waits as
/// <see cref="RequestAttempts"/> decides. The object is its own list node, so a request needs no task or timer. Any thread may
/// reply; all else happens in one work item at a time.
/// <para>Invariants: (1) <see cref="OnAttemptsEnded"/> is called once for each series of attempts, on the work queue and never
/// inside an actor; (2) an exception goes to <see cref="Fail"/>, and never to a pass that other requests share; (3) once an
/// attempt may have taken effect, the later ones are marked as repeats, and the outcome is never "not done".</para>
/// </summary>
internal abstract class PendingRequest : IReplyHandler, IThreadPoolWorkItem
{
    private RequestAttempts _attempts;

    /// <summary>The start of the earliest attempt that may have taken effect.</summary>
    private TimeSpan _firstSentAt;

    private TimeSpan _timesOutAt;
    private Exception? _failure;
    private bool _isAwaiting;
    private volatile LaterAttempts? _afterTimeout;

    /// <summary>The start of the present attempt, on the clock of the admission gate.</summary>
    internal TimeSpan SentAt { get; set; }

    /// <summary>Its index in <see cref="RequestTimeouts"/>, which owns this value.</summary>
    internal int Slot { get; set; }

    /// <summary>Its link in a <see cref="RequestInbox"/>, and in the pass that follows.</summary>
    internal PendingRequest? Next { get; set; }

    /// <summary>Receives the replies to the present attempt. Each timeout replaces it, because a reply may follow.</summary>
    internal IReplyHandler Receiver => _afterTimeout ?? (IReplyHandler)this;

    /// <summary>Whether an attempt may have taken effect, although its reply does not say so.</summary>
    public bool MayHaveRun => _attempts.MayHaveRun;

    protected abstract RequestSender Sender { get; }

    protected ClientProtocol.IClientRequest Request { get; set; } = null!;

    /// <summary>The reply to the last attempt; null after a timeout, or if there was no attempt.</summary>
    protected IWireMessage? LastReply { get; set; }

    /// <summary>Whether the sender has taken up the present series of attempts.</summary>
    protected bool HasBegun { get; private set; }

    /// <summary>Whether the caller has left, so that no further attempt is made.</summary>
    protected virtual bool IsCancelled => false;

    /// <summary>Whether its end may run further requests, for which the other replies must not wait.</summary>
    protected virtual bool ResumesOtherWork => false;

    public void OnReply(object reply) => OnReplyAt(this, reply);

    /// <summary>Whether the present attempt has waited long enough.</summary>
    public virtual bool IsOverdue(TimeSpan now) => _timesOutAt <= now;

    /// <summary>Returns the message for the coordinator, or null if the request must end without it.</summary>
    internal object? BeginAttempt(TimeSpan now, RequestTimeouts timeouts)
    {
        try
        {
            // A scheduler that has shut down throws.
            timeouts.Add(this);
            return NextMessage(now);
        }
        catch (Exception failure)
        {
            _failure = failure;
            return null;
        }
    }

    /// <summary>Ends the present attempt, unless it has ended already. A null reply means a timeout.</summary>
    internal void EndAttempt(IWireMessage? reply)
    {
        var wasAwaiting = Interlocked.Exchange(ref _isAwaiting, false);
        if (!wasAwaiting)
        {
            if (reply is not null) OnLateReply(reply);
            return;
        }
        if (reply is null) _afterTimeout = new LaterAttempts(this);
        LastReply = reply;
        Sender.Answered.Add(this);
    }

    /// <summary>Schedules the next attempt, or ends the request.</summary>
    internal void OnAttemptEnded(TimeSpan now, ref ReplyTime time)
    {
        if (_failure is not null)
        {
            Fail(_failure);
            return;
        }
        try
        {
            var outcome = RequestOutcomes.Of(LastReply);
            var isFinal = !_attempts.IsInFlight || outcome is RequestOutcome.Answered or RequestOutcome.NeedsMemory;
            var pause = isFinal ? null : _attempts.OnReply(outcome, now, IsCancelled);
            if (pause is not null) SendAfter(pause.Value);
            else if (ResumesOtherWork) Sender.Queue.Post(this);
            else OnAttemptsEnded(ref time);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        var time = new ReplyTime(Sender.Time.GetTimestamp());
        try
        {
            OnAttemptsEnded(ref time);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Returns the rule for a series of attempts that begins now.</summary>
    protected abstract RequestAttempts PlanAttempts(TimeSpan now);

    /// <summary>Returns the message that takes a command to the coordinator, and so decides its rights; null for none.</summary>
    protected abstract object? MessageOf(ClientProtocol.RunCommand command);

    protected abstract void OnAttemptsEnded(ref ReplyTime time);

    /// <summary>Is given a reply that arrives after its attempt has ended, on any thread.</summary>
    protected virtual void OnLateReply(IWireMessage reply)
    {
    }

    /// <summary>Passes a bug to the caller that waits for the reply. It must not throw.</summary>
    protected abstract void Fail(Exception failure);

    /// <summary>Forgets the attempts so far, before a new series is sent.</summary>
    protected void StartOver(ClientProtocol.IClientRequest request)
    {
        Request = request;
        LastReply = null;
        HasBegun = false;
        _attempts = default;
    }

    protected void SendAfter(TimeSpan pause)
    {
        // A timer stays rooted until it has fired, so nothing needs to keep or dispose it.
        if (pause > TimeSpan.Zero) _ = Sender.Time.CreateTimer(_ => Sender.Enqueue(this), null, pause, Timeout.InfiniteTimeSpan);
        else Sender.Enqueue(this);
    }

    /// <summary>Returns the reply to the whole series of attempts.</summary>
    protected IWireMessage FinalReply()
    {
        var last = LastReply ?? RoutedReplies.NoQuorum(Request, RequestResult.NotDone);
        return MayHaveRun ? (IWireMessage)RoutedReplies.AfterUnknown(Request, last) : last;
    }

    private void OnReplyAt(IReplyHandler receiver, object reply)
    {
        if (reply is not IWireMessage message) return;

        // An attempt times out, and then fails while its repetition runs. The repetition can still succeed.
        var endsAttempt = receiver == Receiver || IsResultOfCommand(message);
        if (endsAttempt) EndAttempt(message);
        else OnLateReply(message);
    }

    private bool IsResultOfCommand(IWireMessage reply) =>
        reply is ClientProtocol.CommandDone done
        && Request is ClientProtocol.RunCommand command
        && done.Request == command.Request
        && RequestOutcomes.Of(done) == RequestOutcome.Answered;

    private object? NextMessage(TimeSpan now)
    {
        if (!HasBegun) _attempts = PlanAttempts(now);
        HasBegun = true;
        var timeLeft = _attempts.Begin(now);
        if (timeLeft is not { } budget) return null;
        if (!MayHaveRun) _firstSentAt = now;
        var message = Request is ClientProtocol.RunCommand command ? AttemptOf(command, budget) : PlainAttempt(now);
        _timesOutAt = now + Request.Budget + Sender.Grace;
        Volatile.Write(ref _isAwaiting, message is not null);
        return message;
    }

    /// <summary>Gives a command its remaining time, and marks a repeat. The request is copied only if it differs.</summary>
    private object? AttemptOf(ClientProtocol.RunCommand command, TimeSpan budget)
    {
        if (MayHaveRun) command = command with { Budget = budget, IsRepeat = true };
        else if (budget != command.Budget) command = command with { Budget = budget };
        Request = command;
        return MessageOf(command);
    }

    /// <summary>A repeated put tells its leader how far back to look for an earlier attempt.</summary>
    private ClientProtocol.IClientRequest PlainAttempt(TimeSpan now)
    {
        if (MayHaveRun && Request is ClientProtocol.Put put)
            Request = put with { SinceFirstAttempt = now + put.Budget - _firstSentAt };
        return Request;
    }

    private sealed class LaterAttempts(PendingRequest request) : IReplyHandler
    {
        public void OnReply(object reply) => request.OnReplyAt(this, reply);
    }
}
