using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Listeners.Runtime;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Routing;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Requests;

/// <summary>
/// A listener's request to this node's coordinator. It sends and waits as <see cref="RequestAttempts"/> decides. The object is
/// its own reply address and list node, so a request needs no task, timer or registered actor path. Thread-safe.
/// <para>Invariants: (1) <see cref="OnEnded"/> is called once, on the work queue and never inside an actor; (2) an exception
/// goes to <see cref="OnFailed"/>, and never to a pass that other requests share.</para>
/// </summary>
internal abstract class PendingRequest : MinimalActorRef, IThreadPoolWorkItem
{
    private const int MaxRefusalsInBurst = 3, BytesInBurst = 4 << 20;

    /// <summary>The factor by which a timeout grows while large requests queue, and for heavy commands.</summary>
    private const int Extension = 4;

    /// <summary>A request that has waited for less is sent even if its client has left, like one that never waits.</summary>
    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(100);

    private RequestSender _sender = null!;
    private ClientProtocol.IClientRequest _request = null!;
    private CancellationToken _cancelled;
    private IWireMessage? _reply;
    private ByteWindow.Entry? _large;
    private RequestAttempts _attempts;
    private TimeSpan _budget;

    /// <summary>The start of the earliest attempt that may have taken effect.</summary>
    private TimeSpan _firstSentAt;

    private Exception? _failure;
    private bool _isAwaiting, _hasBegun;

    /// <summary>Whether the sender has been told that the present request id has ended.</summary>
    private bool _isSettled;

    /// <summary>Whether it has timed out, and is being repeated to learn its outcome.</summary>
    private bool _isResolving;

    /// <summary>How often it was refused for lack of memory. If positive, its reply limit is reserved.</summary>
    private byte _refusals;

    public override ActorPath Path => _sender.Coordinator.Path / $"ask-{_request.Request.Session}-{_request.Request.Sequence}";

    public override IActorRefProvider Provider => ((IInternalActorRef)_sender.Coordinator).Provider;

    /// <summary>The time at which the present attempt times out.</summary>
    internal TimeSpan Deadline { get; private set; }

    /// <summary>The start of the present attempt, on the clock of the admission gate.</summary>
    internal TimeSpan SentAt { get; set; }

    /// <summary>Its index in <see cref="RequestTimeouts"/>, which owns this value.</summary>
    internal int Slot { get; set; }

    /// <summary>Its link in a <see cref="RequestInbox"/>, and in the pass that follows.</summary>
    internal PendingRequest? Next { get; set; }

    /// <summary>Whether <see cref="OnEnded"/> may run further commands, for which the other replies must not wait.</summary>
    protected virtual bool ResumesOtherWork => false;

    protected virtual bool HasMemory => Memory is not null;

    /// <summary>The memory for a large reply; null if none is reserved.</summary>
    protected virtual ReplyMemory? Memory => null;

    private bool IsInBurst => Memory is { IsPatient: true } memory && (memory.IsContended || _sender.Window.HasWaiting);

    /// <summary>Queues the first attempt. After <paramref name="cancelled"/>, no further attempt is made.</summary>
    internal void Start(RequestSender sender, ClientProtocol.IClientRequest request, CancellationToken cancelled)
    {
        _sender = sender;
        _request = request;
        (_cancelled, _budget) = (cancelled, request.Budget);
        // Several clients may await one read of an internal bucket, so it must not wait for the memory of any.
        if (request is ClientProtocol.ILimitedRequest limited && HasMemory && !request.Key.Bucket.IsReserved)
            limited.ReplyLimit = sender.FirstReplyLimit();
        try
        {
            if (request is ClientProtocol.ILeaderRequest write) sender.WriteObserver?.Invoke(write, cancelled);
            Send(reserved: 0);
        }
        catch
        {
            Release(isServed: false);
            throw;
        }
    }

    /// <summary>Returns the message for the coordinator, or null if the request must end without it.</summary>
    internal object? BeginAttempt(TimeSpan now)
    {
        try
        {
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
        if (!Interlocked.Exchange(ref _isAwaiting, false)) return;
        _reply = reply;
        _sender.Answered.Add(this);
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
            // An answer is final, whatever the schedule allows.
            if (_attempts.IsInFlight && RoutedReplies.KindOf(_reply) is not ReplyKind.Answered and var kind
                && _attempts.OnReply(kind, now, _cancelled.IsCancellationRequested) is { } pause)
                _ = Guard(AttemptAfter(pause));
            else if (ResumesOtherWork) _sender.Queue.Post(this);
            else End(ref time);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        var time = new ReplyTime(_sender.Time.GetTimestamp());
        try
        {
            End(ref time);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Handles the final reply, or null after a timeout.</summary>
    protected abstract void OnEnded(IWireMessage? reply, ref ReplyTime time);

    /// <summary>Passes a bug to the connection that waits for the reply. It must not throw.</summary>
    protected abstract void OnFailed(Exception failure);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IWireMessage reply) EndAttempt(reply);
    }

    private object? NextMessage(TimeSpan now)
    {
        var command = _request as ClientProtocol.RunCommand;
        if (!_hasBegun)
        {
            // Each attempt of a plain request has the full budget.
            _attempts = command is null
                ? new RequestAttempts(RequestKind.Plain, TimeSpan.MaxValue)
                : new RequestAttempts(RequestKind.Command, now + command.Budget);
            _hasBegun = true;
        }
        if (_attempts.Begin(now) is not { } budget) return null;
        if (command is not null) _request = command = _attempts.CommandFor(command, budget);
        if (!_attempts.MayHaveRun) _firstSentAt = now;
        else if (_request is ClientProtocol.Put put) _request = put with { SinceFirstAttempt = now + put.Budget - _firstSentAt };
        Deadline = now + _request.Budget + _sender.Grace;
        Volatile.Write(ref _isAwaiting, true);
        return command is not null && _sender.IsInternal ? new InternalCommand(command) : (object)_request;
    }

    /// <summary>Queues the first attempt under its present id. A large request to a leader first waits for its turn.</summary>
    private void Send(int reserved)
    {
        var bytes = _request switch
        {
            ClientProtocol.Put put => put.Value?.Length ?? 0,
            ClientProtocol.RunCommand command => Math.Max(command.Invocation.Length, reserved),
            ClientProtocol.StrongKeyRequest strong => strong.Command.NewData?.Length ?? reserved,
            _ => 0,
        };
        if (bytes < ByteWindow.MinRequestBytes || !HasMemory || _request.Key.Bucket.IsReserved) _sender.Enqueue(this);
        else _sender.Window.Add(_large = new ByteWindow.Entry(bytes, _budget, TryStart));
    }

    private bool TryStart(TimeSpan waited)
    {
        if (waited < BriefWait || Memory!.StartsAfter(waited))
        {
            if (IsInBurst || (waited >= BriefWait && Memory!.IsPatient)) ExtendTimeout();
            _sender.Enqueue(this);
            return true;
        }
        (_large, _attempts, _reply) = (null, default, new ClientProtocol.Busy(_request.Request));
        _sender.Queue.Post(this);
        return false;
    }

    private void ExtendTimeout()
    {
        var budget = Extension * _budget < WireLimits.MaxBudget ? Extension * _budget : WireLimits.MaxBudget;
        if (_request is ClientProtocol.RunCommand command) _request = command with { Budget = budget, StartBy = null };
        else if (_request is ClientProtocol.Put put) put.Budget = budget;
    }

    /// <summary>Repeats a command that has timed out in a burst. It keeps its id, so it takes effect at most once.</summary>
    private bool TryResolve()
    {
        if (_isResolving || _request is not ClientProtocol.RunCommand { ReplyLimit: > 0 } command
            || (_reply is not null && RoutedReplies.KindOf(_reply) is ReplyKind.Answered or ReplyKind.Lost)
            || _cancelled.IsCancellationRequested || !IsInBurst || !Memory!.StartsAfter(_budget))
            return false;
        (_request, _reply, _hasBegun, _isResolving) = (command with { IsRepeat = true }, null, false, true);
        ExtendTimeout();
        _sender.Enqueue(this);
        return true;
    }

    private void End(ref ReplyTime time)
    {
        if (_attempts.MayHaveRun && TryResolve()) return;
        if (_isResolving && _reply is not null) _reply = (IWireMessage)RoutedReplies.AfterUnknown(_request, _reply);
        var lacks = _hasBegun ? ShortageOf(_reply) : null;
        Release(isServed: _large is not null && lacks is null && RoutedReplies.KindOf(_reply) == ReplyKind.Answered);
        if (lacks is { } shortage && _request is ClientProtocol.ILimitedRequest { ReplyLimit: > 0 } limited)
        {
            _ = Guard(RepeatWithMemory(limited, shortage));
            return;
        }
        if (_refusals > 0) Memory!.Settle(((ClientProtocol.ILimitedRequest)_request).ReplyLimit, MayBeLarge(_reply));
        var hasTimedOut = _reply is null && (_attempts.MayHaveRun || _isResolving);
        OnEnded(hasTimedOut ? null : _attempts.FinalReply(_request, _reply), ref time);
    }

    /// <summary>Ends the request's id, which would otherwise keep all later replies cached, and its turn.</summary>
    private void Release(bool isServed)
    {
        if (!_isSettled) _sender.OnEnded(_request);
        _isSettled = true;
        if (_large is not { } large) return;
        _large = null;
        _sender.Window.End(large, isServed);
    }

    private void Fail(Exception failure)
    {
        Release(isServed: false);
        OnFailed(failure);
    }

    private async Task Guard(Task continuation)
    {
        try
        {
            await continuation;
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>In a burst of large requests, even finding their sizes can take too long. They then join the queue.</summary>
    private ReplyShortage? ShortageOf(IWireMessage? reply) => reply switch
    {
        ClientProtocol.CommandDone { Result: RequestResult.Done } done => ReplyShortage.In(done.Answer),
        ClientProtocol.Busy or ClientProtocol.GetDone { Result: GetResult.Timeout }
            or ClientProtocol.CommandDone
            {
                Result: RequestResult.NotDone, Failure: CommandFailure.TooFewPrimaries or CommandFailure.Unreachable,
            }
            when !_attempts.MayHaveRun && _refusals < MaxRefusalsInBurst && IsInBurst =>
            new ReplyShortage(BytesInBurst),
        _ => null,
    };

    private static bool MayBeLarge(IWireMessage? reply) => reply is ClientProtocol.GetDone or ClientProtocol.StrongKeyDone
        or ClientProtocol.CommandDone { Answer.Length: > RequestMemory.MinRequestBytes };

    /// <summary>Starts again, with a new timeout. A command gets a new id, because its leader remembers the refusal.</summary>
    private async Task RepeatWithMemory(ClientProtocol.ILimitedRequest refused, ReplyShortage shortage)
    {
        var (memory, limit) = (Memory!, Math.Max(refused.ReplyLimit, shortage.NextLimit));
        if (_refusals > 0) memory.Settle(refused.ReplyLimit, isUsed: false);
        if (_refusals < byte.MaxValue) _refusals++;
        if (!await memory.Reserve(limit, _refusals, _sender.Time) || _cancelled.IsCancellationRequested)
        {
            var time = new ReplyTime(_sender.Time.GetTimestamp());
            OnEnded(new ClientProtocol.Busy(refused.Request), ref time);
            return;
        }
        var next = refused switch
        {
            ClientProtocol.RunCommand command => _sender.NextCommand(command.Key, command.Invocation, _budget),
            ClientProtocol.StrongKeyRequest strong => strong with { StartBy = null },
            _ => refused,
        };
        next.ReplyLimit = limit;
        (_request, _reply, _hasBegun, _isResolving) = (next, null, false, false);
        _isSettled = false;
        // A script with tens of thousands of keys needs seconds to read them.
        var isHeavy = next is ClientProtocol.RunCommand && limit >= CommandMemory.HeavyLimit;
        if (isHeavy && memory.IsPatient) ExtendTimeout();
        if (next is ClientProtocol.ILeaderRequest write) _sender.WriteObserver?.Invoke(write, _cancelled);
        Send(reserved: limit);
    }

    private async Task AttemptAfter(TimeSpan pause)
    {
        await _sender.Time.Delay(pause, CancellationToken.None);
        _sender.Enqueue(this);
    }
}
