using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// /user/kv/transactions: coordinates the transactions across partitions that this node receives, ends the reservations that its
/// replicas report as overdue, and delays the plain reads and writes of reserved keys. Each shard has one
/// (<see cref="TransactionShards"/>), and the first of them ends the reservations.
/// <para>It stores nothing. After a restart its clients time out, and replicas report the reservations that it has left.</para>
/// </summary>
internal sealed class TransactionsActor : ReceiveActor
{
    private static readonly Counter<long> Outcomes = new Meter("KvStore.Transactions").CreateCounter<long>(
        "kv.transactions", "{transaction}", "Transactions across partitions, and reservations that were recovered, by outcome");

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RequestContext _context;
    private readonly Func<IActorRef> _coordinator;
    private readonly int _limit, _number;
    private readonly ulong _session;
    private readonly StepSender _steps;
    private readonly HashSet<(RequestId Transaction, Key Key)> _recovering = [];
    private ulong _lastTransaction;
    private int _open;

    public TransactionsActor(RequestContext context, Func<IActorRef> coordinator, ulong start, int limit, int number)
    {
        (_context, _coordinator, _limit, _number) = (context, coordinator, limit, number);
        _session = SessionOf(context.Self, start, number, Now);
        _steps = new StepSender(context.Alarms, coordinator, Self, _session);
        Receive<Tagged>(_steps.OnMessage);
        Receive<Run>(run => OnRun(run, Sender));
        Receive<AwaitRelease>(OnAwaitRelease);
        Receive<Overdue>(overdue => Recover(overdue.Reservation));
    }

    private TimeSpan Now => _context.Alarms.Now;

    /// <param name="context">The coordinator's context.</param>
    /// <param name="coordinator">Returns the coordinator, which starts later.</param>
    /// <param name="start">The node's start number.</param>
    /// <param name="limit">The maximum number of transactions and delayed requests in flight.</param>
    /// <param name="number">The number of its shard.</param>
    public static Props Props(RequestContext context, Func<IActorRef> coordinator, ulong start, int limit, int number) =>
        LocalProps.Of(() => new TransactionsActor(context, coordinator, start, limit, number));

    protected override void PreStart()
    {
        if (_number == 0) Context.System.EventStream.Subscribe(Self, typeof(Overdue));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _steps.Stop();
    }

    /// <summary>Returns an ID that differs for each instance of this actor, without a source of randomness.</summary>
    private static ulong SessionOf(NodeId node, ulong start, int number, TimeSpan now)
    {
        Span<byte> id = stackalloc byte[NodeId.Size];
        node.Write(id);
        return CommandSeed.Of(new RequestId(StableHash.Of(id, (ulong)number), start), (ulong)now.Ticks) | 1;
    }

    private static void Count(string outcome) => Outcomes.Add(1, new KeyValuePair<string, object?>("outcome", outcome));

    private void OnRun(Run run, IActorRef client)
    {
        if (_open >= _limit)
        {
            client.Tell(new Ended(Outcome: null));
            return;
        }

        var transaction = new TransactionCoordinator(
            new RequestId(_session, ++_lastTransaction), run.Parts, run.Timeout, run.Decider);
        var hasReplied = false;
        Drive(transaction, _ =>
        {
            if (hasReplied || transaction.Outcome is not { } outcome) return;
            hasReplied = true;
            Count(outcome is TransactionOutcome.Done ? "committed" : outcome is TransactionOutcome.Unknown
                ? "unknown"
                : "aborted");
            client.Tell(new Ended(outcome));
        }, run.ReplyLimitOf);
    }

    private void OnAwaitRelease(AwaitRelease delayed)
    {
        var (request, client) = (delayed.Request, delayed.Arrival.ReplyTo);
        if (_open >= _limit)
        {
            client.Tell(new ClientProtocol.Busy(request.Request));
            return;
        }

        var wait = new ReleaseWait(request.Key, isWrite: request is ClientProtocol.Put, delayed.Deadline);
        Drive(wait, _ =>
        {
            if (wait.IsReleased) _coordinator().Tell(delayed);
            else if (request is ClientProtocol.Put) client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
            else client.Tell(new ClientProtocol.GetDone(request.Request, GetResult.Timeout, SiblingSet.Empty, default));
        });
    }

    private void Recover(Reservation reservation)
    {
        var id = (reservation.Transaction, reservation.Keys[0]);
        if (!_recovering.Add(id)) return;
        var recovery = new ReservationRecovery(reservation, _context.Timeouts.Request);
        Drive(recovery, hasEnded =>
        {
            if (!hasEnded) return;
            _recovering.Remove(id);
            Count(recovery.HasGivenUp ? "abandoned" : "recovered");
            if (recovery.HasGivenUp)
                _log.Warning(
                    "The partition that decides transaction {Transaction} was unreachable for {Seconds} s. Its commands on {Key} "
                    + "and the keys of that partition are discarded. Its other commands may have run",
                    reservation.Transaction, ReservationRecovery.MaxWait.TotalSeconds, reservation.BucketKeys.First());
        });
    }

    /// <summary>
    /// Runs a sequence to its end. After each result, calls <paramref name="progressed"/> with whether it has ended.
    /// </summary>
    private void Drive(IStepSequence sequence, Action<bool> progressed, Func<BucketKey, int>? replyLimitOf = null)
    {
        var (first, inFlight) = (new List<StepRequest>(), 0);
        _open++;
        sequence.Start(Now, first);
        Send(first);

        void Send(List<StepRequest> requests)
        {
            inFlight += requests.Count;
            foreach (var request in requests)
                _steps.Send(request, result => OnResult(request, result), replyLimitOf?.Invoke(request.Key) ?? 0);
        }

        void OnResult(StepRequest request, StepResult result)
        {
            var next = new List<StepRequest>();
            sequence.OnResult(request, result, Now, next);
            var hasEnded = --inFlight + next.Count == 0;
            if (hasEnded) _open--;
            progressed(hasEnded);
            Send(next);
        }
    }

    /// <summary>Runs a transaction of at least two parts, given in partition order. The reply is <see cref="Ended"/>.</summary>
    /// <param name="Parts">The parts, all in one available bucket.</param>
    /// <param name="Timeout">The time allowed for each of the transaction's three phases.</param>
    /// <param name="Decider">The index of the deciding part.</param>
    public sealed record Run(ImmutableArray<TransactionPart> Parts, TimeSpan Timeout, int Decider) : ILocalMessage
    {
        /// <summary>Selects the shard.</summary>
        public BucketKey Key => Parts[Decider].Key;

        /// <summary>Returns the largest reply of the part with a key. If null, there is no limit.</summary>
        public Func<BucketKey, int>? ReplyLimitOf { get; init; }
    }

    /// <param name="Outcome">Null if the node was too busy to begin.</param>
    public sealed record Ended(TransactionOutcome? Outcome) : ILocalMessage, IDeadLetterSuppression;

    /// <summary>A plain read or write that met a reservation. It is returned to the coordinator once that has ended.</summary>
    public sealed record AwaitRelease(ClientProtocol.IClientRequest Request, Arrival Arrival, TimeSpan Deadline) : ILocalMessage;

    /// <summary>Published by a replica that has held a reservation for longer than its coordinator should need.</summary>
    public sealed record Overdue(Reservation Reservation) : ILocalMessage;
}
