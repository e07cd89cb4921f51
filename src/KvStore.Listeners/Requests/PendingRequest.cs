using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Listeners.Runtime;
using KvStore.Node.Coordination;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Requests;

/// <summary>
/// A listener's request to this node's coordinator, from its first attempt to its final reply. If a write or a command was
/// forwarded to a node that has just failed or no longer replicates the key, it is retried. The object is its own reply address
/// and work item, so a request needs no task, timer or registered actor path. Thread-safe.
/// <para>Invariants: (1) <see cref="OnEnded"/> is called once, on the work queue and never inside an actor; (2) all attempts have
/// the same request ID; (3) once an attempt may have been applied, a later failure is not reported as "not done", and a command
/// is marked as a repeat, so that the next leader does not apply it twice.</para>
/// </summary>
internal abstract class PendingRequest : MinimalActorRef, IThreadPoolWorkItem
{
    /// <summary>A write gets three attempts, one per primary when N is 3. Each attempt has the full time budget.</summary>
    private static readonly RetrySchedule Writes = new(MaxAttempts: 3, ImmediateRetries: 2, MaxDoublings: 0);

    /// <summary>A command is retried until its budget runs out.</summary>
    private static readonly RetrySchedule Commands = new(MaxAttempts: int.MaxValue, ImmediateRetries: 1, MaxDoublings: 4);

    private RequestSender _sender = null!;
    private ClientProtocol.IClientRequest _request = null!;
    private CancellationToken _cancelled;
    private IWireMessage? _reply;
    private IWireMessage? _unknown;
    private TimeSpan _endsAt;
    private int _attempts;
    private bool _isAwaiting;

    public override ActorPath Path => _sender.Coordinator.Path / $"ask-{_request.Request.Session}-{_request.Request.Sequence}";

    public override IActorRefProvider Provider => ((IInternalActorRef)_sender.Coordinator).Provider;

    /// <summary>The time at which the present attempt times out.</summary>
    internal TimeSpan Deadline { get; private set; }

    /// <summary>Its index in <see cref="RequestTimeouts"/>, which owns this value.</summary>
    internal int Slot { get; set; }

    private TimeSpan Now => _sender.Timeouts.Now;

    /// <summary>Sends the first attempt. After <paramref name="cancelled"/>, no further attempt is made.</summary>
    internal void Start(RequestSender sender, ClientProtocol.IClientRequest request, CancellationToken cancelled)
    {
        var now = sender.Timeouts.Now;
        (_sender, _request, _cancelled, _endsAt) = (sender, request, cancelled, now + request.Budget);
        if (sender.WriteObserver is { } observer && request is ClientProtocol.ILeaderRequest write) observer(write, cancelled);
        Attempt(now);
    }

    /// <summary>Ends the present attempt, unless it has ended already. A null reply means a timeout.</summary>
    internal void EndAttempt(IWireMessage? reply)
    {
        if (!Interlocked.Exchange(ref _isAwaiting, false)) return;
        _reply = reply;
        _sender.Queue.Post(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        _sender.Timeouts.Remove(this);
        if (ScheduleOf(_reply) is { } schedule && TryRetry(schedule)) return;
        _sender.OnEnded(_request);
        OnEnded(_reply is null ? null : FinalReply(_reply));
    }

    /// <summary>Handles the final reply, or null after a timeout. It must not throw.</summary>
    protected abstract void OnEnded(IWireMessage? reply);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage reply) EndAttempt(reply);
    }

    private void Attempt(TimeSpan now)
    {
        _attempts++;
        Deadline = now + _request.Budget + _sender.Grace;
        var message = _sender.IsInternal && _request is ClientProtocol.RunCommand command
            ? new InternalCommand(command)
            : (object)_request;
        _sender.Timeouts.Add(this);
        Volatile.Write(ref _isAwaiting, true);
        _sender.Coordinator.Tell(message, this);
    }

    private bool TryRetry(RetrySchedule schedule)
    {
        var (pause, command) = (schedule.PauseAfter(_attempts), _request as ClientProtocol.RunCommand);
        var remaining = command is null ? TimeSpan.MaxValue : _endsAt - Now - pause;
        if (_cancelled.IsCancellationRequested || !schedule.Allows(_attempts, remaining)) return false;
        if (IsUnknown(_reply)) _unknown = _reply;
        if (command is not null)
            _request = command with { Budget = remaining, IsRepeat = command.IsRepeat || _unknown is not null };
        _ = AttemptAfter(pause);
        return true;
    }

    private async Task AttemptAfter(TimeSpan pause)
    {
        await _sender.Timeouts.Time.Delay(pause, CancellationToken.None);
        Attempt(Now);
    }

    /// <summary>Returns the retry schedule if a retry on another node may succeed, or null if the reply is final.</summary>
    private static RetrySchedule? ScheduleOf(IWireMessage? reply) => reply switch
    {
        ClientProtocol.PutDone { Result: not RequestResult.Done, Refusal: Refusal.Unreachable or Refusal.StaleEpoch } => Writes,
        ClientProtocol.CommandDone { Result: RequestResult.Done } => null,
        ClientProtocol.CommandDone { Failure: CommandFailure.Unreachable or CommandFailure.StaleRing } => Commands,
        _ => null,
    };

    private static bool IsUnknown(IWireMessage? reply) =>
        reply is ClientProtocol.PutDone { Result: RequestResult.Unknown }
            or ClientProtocol.CommandDone { Result: RequestResult.Unknown };

    /// <summary>Turns a refusal into an unknown outcome if an earlier attempt had one.</summary>
    private IWireMessage FinalReply(IWireMessage reply) => (_unknown, reply) switch
    {
        (ClientProtocol.PutDone earlier, not ClientProtocol.PutDone { Result: RequestResult.Done }) => earlier,
        (ClientProtocol.CommandDone, ClientProtocol.CommandDone { Result: RequestResult.NotDone } done) =>
            done with { Result = RequestResult.Unknown },
        (ClientProtocol.CommandDone earlier, ClientProtocol.Busy or ClientProtocol.BadRequest) =>
            earlier with { Failure = CommandFailure.Unreachable },
        _ => reply,
    };
}
