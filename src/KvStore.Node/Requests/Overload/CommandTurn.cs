using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Overload;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// The part of a <see cref="LeaderTicket"/> that measures a costly evaluation. If the command yields instead of running, it
/// returns to its <see cref="CommandPacer"/>. Used by the pacer or by one evaluation at a time.
/// <para>Invariant: it returns only if its outcome is "not done" or it is a repeat, so it takes effect at most once.</para>
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="coordinator">Owns the pacer.</param>
/// <param name="arrived">The command as it first arrived at its leader, with its ticket.</param>
/// <param name="since">The time of that arrival.</param>
internal sealed class CommandTurn(RequestContext context, IActorRef coordinator, RequestEnvelope arrived, TimeSpan since)
    : IMetered
{
    /// <summary>A command that needs several evaluations does not yield after this much work, which would be lost.</summary>
    private static readonly TimeSpan MaxLost = TimeSpan.FromMilliseconds(1);

    /// <summary>The meter's reading at the start of the present turn; null if the command runs without a turn.</summary>
    private TimeSpan? _spentAtStart;
    private TimeSpan _began;
    private TimeSpan _own;

    public ClientProtocol.RunCommand Command => (ClientProtocol.RunCommand)arrived.Request;

    public bool HasYielded { get; private set; }

    /// <summary>The end of its wait, which leaves time to run and to reply.</summary>
    public TimeSpan WaitsUntil => since + ((StartBy - since) * 2 / 3);

    /// <summary>Measures the evaluation, and may make it yield; null if it must run.</summary>
    public IMetered? Meter => _spentAtStart is null ? null : this;

    public bool IsRepeat => Command.IsRepeat || arrived.EarlierAttempts is not null;

    private TimeSpan StartBy => Command.StartBy ?? since + Command.Budget;

    private CommandMeter NodeMeter => context.LeaderGate.Meter;

    public void Start(TimeSpan now) => _spentAtStart = NodeMeter.Spent(now);

    /// <summary>Ends the wait, and returns the command with its remaining time. Its turn has not started yet.</summary>
    public RequestEnvelope EndWait(TimeSpan now)
    {
        HasYielded = false;
        _spentAtStart = null;
        _own = TimeSpan.Zero;
        return arrived with { Request = Command with { Budget = Command.Budget - (now - since), StartBy = StartBy } };
    }

    public void Refuse() => arrived.RefuseAsBusy();

    public bool TryBegin()
    {
        if (HasYielded) return false;
        _began = context.Alarms.Now;
        HasYielded = !NodeMeter.TryBegin(_own < MaxLost ? _spentAtStart : null, _began);
        if (HasYielded) return false;

        // The watchdog would replace the thread only after a stall, and many of those make the node look slow.
        if (NodeMeter.Room() <= 1) EventLoop.BeforeBlocking();
        return true;
    }

    public void End()
    {
        var ended = context.Alarms.Now;
        _own += ended - _began;
        NodeMeter.End(_began, ended);
    }

    /// <summary>Returns the command to its pacer if the reply only says that it has yielded.</summary>
    public bool TryWaitAgain(object reply)
    {
        var waitsAgain = HasYielded && reply is ClientProtocol.CommandDone done && HasNotRun(done);
        if (waitsAgain) coordinator.Tell(new Yielded(this));
        return waitsAgain;
    }

    /// <summary>A log reports any repeat that it has not run as unknown.</summary>
    private bool HasNotRun(ClientProtocol.CommandDone done) =>
        done.Result == RequestResult.NotDone || (IsRepeat && done.Failure == CommandFailure.Contention);

    /// <summary>To the coordinator: the command must wait for another turn.</summary>
    public sealed class Yielded(CommandTurn turn) : Handover<CommandTurn>(turn);
}
