using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Overload;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// What a command holds at its leader: the bytes of a large value, and the turn of a costly evaluation. If the command yields
/// instead of running, the ticket returns to its <see cref="CommandPacer"/>. Used by the pacer or by one evaluation at a time.
/// <para>Invariant: it returns only if its outcome is "not done" or it is a repeat, so it takes effect at most once.</para>
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="coordinator">Owns the pacer.</param>
/// <param name="arrived">The command as it first arrived at its leader.</param>
/// <param name="since">The time of that arrival.</param>
/// <param name="value">The large value that it uses until its reply, if any.</param>
internal sealed class LeaderTicket(
    RequestContext context, IActorRef coordinator, RequestEnvelope arrived, TimeSpan since, ValuesInUse.Use? value)
    : IMetered, IReplyHandler
{
    /// <summary>A command that needs several evaluations does not yield after this much work, which would be lost.</summary>
    private static readonly TimeSpan MaxLost = TimeSpan.FromMilliseconds(1);

    /// <summary>The meter's reading at the start of the present turn; null if the command runs without a turn.</summary>
    private TimeSpan? _spentAtStart;
    private TimeSpan _began;
    private TimeSpan _own;
    private bool _hasYielded;

    public ClientProtocol.RunCommand Command => (ClientProtocol.RunCommand)arrived.Request;

    public bool IsRepeat => Command.IsRepeat || arrived.EarlierAttempts is not null;

    /// <summary>The end of its wait, which leaves time to run and to reply.</summary>
    public TimeSpan WaitsUntil => since + ((StartBy - since) * 2 / 3);

    /// <summary>Measures the evaluation, and may make it yield; null if it must run.</summary>
    public IMetered? Meter => _spentAtStart is null ? null : this;

    /// <summary>Whether the reply must pass <see cref="Address"/>. Other replies can be sent in batches.</summary>
    public bool NeedsReply => _hasYielded || value is not null;

    public IActorRef Address => field ??= new ReplyAddress(this);

    private TimeSpan StartBy => Command.StartBy ?? since + Command.Budget;

    public void BeginTurn(TimeSpan now) => _spentAtStart = context.CommandMeter.Spent(now);

    /// <summary>Ends the wait, and returns the command with its remaining time. It has no turn yet.</summary>
    public RequestEnvelope EndWait(TimeSpan now)
    {
        _hasYielded = false;
        _spentAtStart = null;
        _own = TimeSpan.Zero;
        var command = Command with { Budget = Command.Budget - (now - since), StartBy = StartBy };
        return arrived with { Request = command, Ticket = this };
    }

    public bool TryBegin()
    {
        if (_hasYielded) return false;
        _began = context.Alarms.Now;
        _hasYielded = !context.CommandMeter.TryBegin(_own < MaxLost ? _spentAtStart : null, _began);
        if (_hasYielded) return false;

        // The watchdog would replace the thread only after a stall, and many of those make the node look slow.
        if (context.CommandMeter.Room() <= 1) EventLoop.BeforeBlocking();
        return true;
    }

    public void End()
    {
        var ended = context.Alarms.Now;
        _own += ended - _began;
        context.CommandMeter.End(_began, ended);
    }

    public void OnReply(object reply)
    {
        if (_hasYielded && reply is ClientProtocol.CommandDone done && HasNotRun(done))
        {
            coordinator.Tell(new Yielded(this));
            return;
        }
        if (value is not null) context.Memory.InUse.End(value);
        arrived.Client.Tell(reply, coordinator);
    }

    /// <summary>A log reports any repeat that it has not run as unknown.</summary>
    private bool HasNotRun(ClientProtocol.CommandDone done) =>
        done.Result == RequestResult.NotDone || (IsRepeat && done.Failure == CommandFailure.Contention);

    /// <summary>To the coordinator: the command must wait for another turn.</summary>
    public sealed record Yielded(LeaderTicket Ticket) : ILocalMessage;
}
