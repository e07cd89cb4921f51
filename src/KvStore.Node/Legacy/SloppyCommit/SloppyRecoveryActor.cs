using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.SloppyCommit;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Sending;
using KvStore.Node.Transactions;

namespace KvStore.Node.SloppyCommit;

/// <summary>
/// /user/kv/sloppy-recovery: ends the overdue reservations that the sloppy commits of releases 0.3.0 and 0.4.0 have left at this
/// node's replicas. It stores nothing: a replica reports a reservation again until it has ended.
/// </summary>
internal sealed class SloppyRecoveryActor : ReceiveActor
{
    /// <summary>No <see cref="TransactionsActor"/> has this number, so their request ids differ from this actor's.</summary>
    private const int Number = int.MaxValue;

    private readonly RequestContext _context;
    private readonly StepSender _steps;
    private readonly HashSet<(RequestId Transaction, Key Key)> _recovering = [];

    public SloppyRecoveryActor(RequestContext context, Func<IActorRef> coordinator, ulong start)
    {
        _context = context;
        var session = TransactionsActor.SessionOf(context.Self, start, Number, context.Alarms.Now);
        _steps = new StepSender(RequestSender.OfNode(Context.System, coordinator), Self, session);
        Receive<StepSender.Ended>(_steps.OnEnded);
        Receive<TransactionsActor.Overdue>(overdue => Recover(overdue.Reservation));
    }

    /// <param name="context">The coordinator's context.</param>
    /// <param name="coordinator">Returns the coordinator, which starts later.</param>
    /// <param name="start">The node's start number.</param>
    public static Props Props(RequestContext context, Func<IActorRef> coordinator, ulong start) =>
        LocalProps.Of(() => new SloppyRecoveryActor(context, coordinator, start));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(TransactionsActor.Overdue));

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _steps.Stop();
    }

    private void Recover(Reservation reservation)
    {
        var id = (reservation.Transaction, reservation.Keys[0]);
        if (!_recovering.Add(id)) return;
        var recovery = new ReservationRecovery(reservation, _context.Timeouts.Request);
        var first = new List<StepRequest>();
        recovery.Start(_context.Alarms.Now, first);
        Send(first[0]);

        void Send(StepRequest request) => _steps.Send(request, result => OnResult(request, result));

        void OnResult(StepRequest request, StepResult result)
        {
            var next = new List<StepRequest>();
            recovery.OnResult(request, result, _context.Alarms.Now, next);
            if (next is [var step])
            {
                Send(step);
                return;
            }

            _recovering.Remove(id);
            TransactionsActor.Count(recovery.IsDone ? "recovered" : "undecided");
        }
    }
}
