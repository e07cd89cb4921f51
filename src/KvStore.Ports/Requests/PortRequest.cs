using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Routing;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Ports.Requests;

/// <summary>
/// A listener's request. A large one waits for its <see cref="PortTicket"/> before it is sent. One whose reply is too large
/// reserves that memory, and is sent again.
/// <para>Invariant: <see cref="OnEnded"/> or <see cref="OnFailed"/> is called after its id and its ticket are released.</para>
/// </summary>
internal abstract class PortRequest : PendingRequest
{
    private const int MaxRefusalsInBurst = 3, BytesInBurst = 4 << 20;

    /// <summary>The factor by which a timeout grows while large requests queue, and for heavy commands.</summary>
    private const int Extension = 4;

    /// <summary>A request that has waited for less is sent even if its client has left, like one that never waits.</summary>
    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(100);

    private PortSender _port = null!;
    private CancellationToken _cancelled;
    private PortTicket? _ticket;
    private TimeSpan _budget;

    /// <summary>Whether the sender has been told that the present request id has ended.</summary>
    private bool _isSettled;

    /// <summary>Whether it has timed out, and is being repeated to learn its outcome.</summary>
    private bool _isResolving;

    protected sealed override RequestSender Sender => _port.Attempts;

    protected sealed override bool IsCancelled => _cancelled.IsCancellationRequested;

    protected virtual bool HasMemory => Memory is not null;

    /// <summary>The memory for a large reply; null if none is reserved.</summary>
    protected virtual ReplyMemory? Memory => null;

    /// <summary>Whether a large reply stays in memory until its command ends.</summary>
    protected virtual bool KeepsReply => true;

    /// <summary>Several clients may await one read of an internal bucket, so it must not wait for the memory of any.</summary>
    private bool UsesClientMemory => HasMemory && !Request.Key.Bucket.IsReserved;

    private PortTicket Ticket => _ticket ??= Sender.NewTicket();

    private bool IsInBurst =>
        Memory is { IsPatient: true } memory && (memory.IsContended || Sender.Admission is { HasLargeWaiting: true });

    /// <summary>Queues the first attempt. After <paramref name="cancelled"/>, no further attempt is made.</summary>
    internal void Start(PortSender sender, ClientProtocol.IClientRequest request, CancellationToken cancelled)
    {
        _port = sender;
        Request = request;
        _cancelled = cancelled;
        _budget = request.Budget;
        if (request is ClientProtocol.ILimitedRequest limited && (request is ClientProtocol.Get || UsesClientMemory))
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

    /// <summary>Handles the final reply, or null after a timeout.</summary>
    protected abstract void OnEnded(IWireMessage? reply, ref ReplyTime time);

    /// <summary>Passes a bug to the connection that waits for the reply. It must not throw.</summary>
    protected abstract void OnFailed(Exception failure);

    /// <summary>Each attempt of a request that is not a command has the full budget.</summary>
    protected sealed override RequestAttempts PlanAttempts(TimeSpan now) => Request switch
    {
        ClientProtocol.RunCommand command => new RequestAttempts(RequestKind.Command, now + command.Budget),
        ClientProtocol.StrongKeyRequest => new RequestAttempts(RequestKind.SingleAttempt, TimeSpan.MaxValue),
        _ => new RequestAttempts(RequestKind.Plain, TimeSpan.MaxValue),
    };

    protected sealed override object MessageOf(ClientProtocol.RunCommand command) =>
        _port.IsInternal ? new InternalCommand(command) : command;

    /// <summary>Queues the first attempt under its present id. A large request to a leader first waits for its bytes.</summary>
    private void Send(int reserved)
    {
        if (Request is ClientProtocol.IOrderedRequest ordered) ordered.IsLatched = _port.TakesLatches;
        var bytes = PortTicket.BytesOf(Request);
        if (reserved > bytes && Request is ClientProtocol.ILeaderRequest) bytes = reserved;
        if (bytes < PortTicket.LargeBytes || !UsesClientMemory) Sender.Enqueue(this);
        else _ = Guard(SendLarge(bytes, Memory!));
    }

    private async Task SendLarge(int bytes, ReplyMemory memory)
    {
        var began = Sender.Time.GetTimestamp();
        var isAdmitted = await Ticket.TakeBytes(bytes, memory.MaxWait);
        var hasWaited = Sender.Time.GetElapsedTime(began) >= BriefWait;
        var isAbandoned = hasWaited && !memory.IsAwaited;
        if (!isAdmitted || isAbandoned)
        {
            LastReply = new ClientProtocol.Busy(Request.Request);
            Sender.Queue.Post(this);
            return;
        }
        if (IsInBurst || (hasWaited && memory.IsPatient)) ExtendTimeout();
        Sender.Enqueue(this);
    }

    private void ExtendTimeout()
    {
        var budget = Extension * _budget < WireLimits.MaxBudget ? Extension * _budget : WireLimits.MaxBudget;
        if (Request is ClientProtocol.RunCommand command) Request = command with { Budget = budget, StartBy = null };
        else if (Request is ClientProtocol.Put put) put.Budget = budget;
    }

    /// <summary>Repeats a command that has timed out in a burst. It keeps its id, so it takes effect at most once.</summary>
    private bool TryResolve()
    {
        if (_isResolving || Request is not ClientProtocol.RunCommand { ReplyLimit: > 0 } command) return false;
        var isReplyFinal = LastReply is not null
            && RequestOutcomes.Of(LastReply) is RequestOutcome.Answered or RequestOutcome.NeedsMemory or RequestOutcome.Lost;
        if (isReplyFinal) return false;
        if (IsCancelled || !IsInBurst || !Memory!.IsAwaited) return false;
        StartOver(command with { IsRepeat = true });
        _isResolving = true;
        ExtendTimeout();
        Sender.Enqueue(this);
        return true;
    }

    protected sealed override void OnAttemptsEnded(ref ReplyTime time)
    {
        var isRepeated = MayHaveRun && TryResolve();
        if (isRepeated) return;
        if (_isResolving && LastReply is not null) LastReply = (IWireMessage)RoutedReplies.AfterUnknown(Request, LastReply);
        var lacks = HasBegun ? ShortageOf(LastReply) : null;
        Release(isServed: _ticket is not null && RequestOutcomes.Of(LastReply) == RequestOutcome.Answered);
        if (lacks is { } shortage && Request is ClientProtocol.ILimitedRequest { ReplyLimit: > 0 } limited)
        {
            _ = Guard(RepeatWithMemory(limited, shortage));
            return;
        }
        _ticket?.SettleReply(isUsed: KeepsReply && MayBeLarge(LastReply));
        var hasTimedOut = LastReply is null && (MayHaveRun || _isResolving);
        OnEnded(hasTimedOut ? null : FinalReply(), ref time);
    }

    /// <summary>Ends the request's id, which would otherwise keep all later replies cached, and returns its bytes.</summary>
    private void Release(bool isServed)
    {
        if (!_isSettled) _port.OnEnded(Request);
        _isSettled = true;
        _ticket?.EndAttempt(isServed);
    }

    protected sealed override void Fail(Exception failure)
    {
        Release(isServed: false);
        _ticket?.Dispose();
        OnFailed(failure);
    }

    /// <summary>Fails the request if its continuation throws.</summary>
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
        ClientProtocol.GetDone { Result: GetResult.Done } or ClientProtocol.PutDone => null, // the most frequent replies
        ClientProtocol.CommandDone { Result: RequestResult.Done } done => ReplyShortage.In(done.Answer),
        ClientProtocol.Busy or ClientProtocol.GetDone { Result: GetResult.Timeout }
            or ClientProtocol.CommandDone
            {
                Result: RequestResult.NotDone, Failure: CommandFailure.TooFewPrimaries or CommandFailure.Unreachable,
            }
            when !MayHaveRun && IsInBurst && Ticket.Refusals < MaxRefusalsInBurst =>
            new ReplyShortage(BytesInBurst),
        _ => null,
    };

    private static bool MayBeLarge(IWireMessage? reply) => reply is ClientProtocol.GetDone or ClientProtocol.StrongKeyDone
        or ClientProtocol.CommandDone { Answer.Length: > RequestMemory.MinRequestBytes };

    /// <summary>Starts again, with a new timeout. A command gets a new id, because its leader remembers the refusal.</summary>
    private async Task RepeatWithMemory(ClientProtocol.ILimitedRequest refused, ReplyShortage shortage)
    {
        IReplyMemory memory = UsesClientMemory ? Memory! : new ReadMemory(_port.Memory, _budget / 2);
        var limit = Math.Max(refused.ReplyLimit, shortage.NextLimit);
        var isReserved = await Ticket.ReserveReply(memory, limit, Sender.Time);
        if (!isReserved || IsCancelled)
        {
            Ticket.Dispose();
            var time = new ReplyTime(Sender.Time.GetTimestamp());
            OnEnded(new ClientProtocol.Busy(refused.Request), ref time);
            return;
        }
        var next = refused switch
        {
            ClientProtocol.RunCommand command => _port.NextCommand(command.Key, command.Invocation, _budget),
            ClientProtocol.StrongKeyRequest strong => strong with { StartBy = null },
            _ => refused,
        };
        next.ReplyLimit = limit;
        StartOver(next);
        _isResolving = false;
        _isSettled = false;
        // A script with tens of thousands of keys needs seconds to read them.
        var isHeavy = next is ClientProtocol.RunCommand && limit >= CommandMemory.HeavyLimit;
        if (isHeavy && Memory!.IsPatient) ExtendTimeout();
        if (next is ClientProtocol.ILeaderRequest write) _port.WriteObserver?.Invoke(write, _cancelled);
        Send(reserved: limit);
    }
}
