using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// One start of a costly command at its leader, and its reply address. If it yields instead of running, it returns to its
/// <see cref="CommandPacer"/>. Used by one evaluation at a time.
/// <para>Invariant: it returns only if its outcome is "not done" or it is a repeat, so it takes effect at most once.</para>
/// </summary>
internal sealed class PacedCommand(RequestContext context, IActorRef coordinator, PacedCommand.Waiting waiting, TimeSpan now)
    : MinimalActorRef, IMetered
{
    /// <summary>A command that needs several evaluations does not yield after this much work, which would be lost.</summary>
    private static readonly TimeSpan MaxLost = TimeSpan.FromMilliseconds(1);

    private readonly TimeSpan _spentAtStart = context.CommandMeter.Spent(now);
    private TimeSpan _began, _own;
    private bool _hasYielded;

    public override ActorPath Path => Client.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    public bool IsRepeat => waiting.Request.IsRepeat || waiting.Arrival.EarlierAttempts is not null;

    private IActorRef Client => waiting.Arrival.ReplyTo;

    /// <summary>Returns the address for a reply. Only replies to the client's own address are sent in batches.</summary>
    public static IActorRef RecipientOf(IActorRef client) =>
        client is PacedCommand { _hasYielded: false } ran ? ran.Client : client;

    public bool TryBegin()
    {
        _began = context.Alarms.Now;
        _hasYielded = _hasYielded || !context.CommandMeter.TryBegin(_own < MaxLost ? _spentAtStart : null, _began);
        // The watchdog would replace the thread only after a stall, and many of those make the node look slow.
        if (!_hasYielded && context.CommandMeter.Room() <= 1) EventLoop.BeforeBlocking();
        return !_hasYielded;
    }

    public void End()
    {
        var ended = context.Alarms.Now;
        _own += ended - _began;
        context.CommandMeter.End(_began, ended);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        // A log reports any repeat that it has not run as unknown.
        if (_hasYielded && message is ClientProtocol.CommandDone done
            && (done.Result == RequestResult.NotDone || (IsRepeat && done.Failure == CommandFailure.Contention)))
            coordinator.Tell(waiting);
        else Client.Tell(message, sender);
    }

    /// <summary>A command as it first arrived at its leader.</summary>
    internal sealed record Waiting(ClientProtocol.RunCommand Request, Arrival Arrival, TimeSpan Since) : ILocalMessage
    {
        public TimeSpan StartBy => Request.StartBy ?? Since + Request.Budget;

        /// <summary>The end of its wait, which leaves time to run and to reply.</summary>
        public TimeSpan Until => Since + ((StartBy - Since) * 2 / 3);
    }
}
