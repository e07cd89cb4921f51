using Akka.Actor;
using KvStore.Core.Routing;
using KvStore.Listeners.Runtime;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Requests;

/// <summary>
/// A listener's request to this node's coordinator. It sends and waits as <see cref="RequestAttempts"/> decides. The object is
/// its own reply address and work item, so a request needs no task, timer or registered actor path. Thread-safe.
/// <para>Invariant: <see cref="OnEnded"/> is called once, on the work queue and never inside an actor.</para>
/// </summary>
internal abstract class PendingRequest : MinimalActorRef, IThreadPoolWorkItem
{
    private RequestSender _sender = null!;
    private ClientProtocol.IClientRequest _request = null!;
    private CancellationToken _cancelled;
    private IWireMessage? _reply;
    private RequestAttempts _attempts;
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
        _sender = sender;
        _request = request;
        _cancelled = cancelled;
        // Each attempt of a plain request has the full budget.
        _attempts = request is ClientProtocol.RunCommand
            ? new RequestAttempts(RequestKind.Command, now + request.Budget)
            : new RequestAttempts(RequestKind.Plain, TimeSpan.MaxValue);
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
        if (_attempts.IsInFlight)
        {
            _sender.Timeouts.Remove(this);
            if (_attempts.OnReply(RoutedReplies.KindOf(_reply), Now, _cancelled.IsCancellationRequested) is { } pause)
            {
                _ = AttemptAfter(pause);
                return;
            }
        }
        _sender.OnEnded(_request);
        var hasTimedOut = _reply is null && _attempts.MayHaveRun;
        OnEnded(hasTimedOut ? null : _attempts.FinalReply(_request, _reply));
    }

    /// <summary>Handles the final reply, or null after a timeout. It must not throw.</summary>
    protected abstract void OnEnded(IWireMessage? reply);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage reply) EndAttempt(reply);
    }

    private void Attempt(TimeSpan now)
    {
        if (_attempts.Begin(now) is not { } budget)
        {
            _sender.Queue.Post(this);
            return;
        }
        if (_request is ClientProtocol.RunCommand earlier) _request = _attempts.CommandFor(earlier, budget);
        Deadline = now + _request.Budget + _sender.Grace;
        var message = _sender.IsInternal && _request is ClientProtocol.RunCommand command
            ? new InternalCommand(command)
            : (object)_request;
        _sender.Timeouts.Add(this);
        Volatile.Write(ref _isAwaiting, true);
        _sender.Coordinator.Tell(message, this);
    }

    private async Task AttemptAfter(TimeSpan pause)
    {
        await _sender.Timeouts.Time.Delay(pause, CancellationToken.None);
        Attempt(Now);
    }
}
