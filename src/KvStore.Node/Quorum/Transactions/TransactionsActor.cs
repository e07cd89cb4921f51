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
using KvStore.Node.Health;
using KvStore.Node.Routing;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// /user/kv/transactions: coordinates the transactions across partitions that this node receives, ends the reservations that its
/// replicas and logs report as overdue, and delays the plain reads and writes of reserved keys. Each shard has one
/// (<see cref="TransactionShards"/>), and the first of them ends the reservations.
/// <para>It stores nothing. After a restart its clients time out, and replicas report the reservations that it has left.</para>
/// </summary>
internal sealed class TransactionsActor : ReceiveActor
{
    /// <summary>The error for a transaction that cannot begin.</summary>
    public const string NoMajority = "the transaction needs a majority of the primaries of each of its partitions, and this "
        + "node cannot reach one; nothing was changed. Try again, or use another node. kv status lists the unreachable nodes.";

    private static readonly Counter<long> Outcomes = new Meter("KvStore.Transactions").CreateCounter<long>(
        "kv.transactions", "{transaction}", "Transactions across partitions, and reservations that were recovered, by outcome");

    /// <summary>The pause after a conflict. It may be with a ring that this node or a leader has not received yet.</summary>
    private static readonly TimeSpan RestartAfter = TimeSpan.FromMilliseconds(10);

    private static readonly TransactionOutcome Unavailable = new TransactionOutcome.NotDone(CommandFailure.TooFewPrimaries);

    private readonly RequestContext _context;
    private readonly Func<IActorRef> _coordinator;
    private readonly int _limit, _number;
    private readonly ulong _start, _session;
    private readonly StepSender _steps;
    private readonly HashSet<OverduePart> _overdue = [];
    private readonly DecisionSender _decisions;
    private readonly CommitRoutes _routes;

    /// <summary>The number of calls in flight that have a part with each key.</summary>
    private readonly Dictionary<BucketKey, int> _users = [];
    private ulong _lastTransaction;
    private int _open;

    public TransactionsActor(RequestContext context, Func<IActorRef> coordinator, ulong start, int limit, int number)
    {
        _context = context;
        _coordinator = coordinator;
        _limit = limit;
        _number = number;
        _start = start;
        _session = CoordinatorMark.Apply(SessionOf(context.Self, start, number, Now), context.Self, start);
        _steps = new StepSender(RequestSender.OfNode(Context.System, coordinator), Self, _session);
        _decisions = new DecisionSender(context, _steps);
        _routes = new CommitRoutes(context.Self, context.IsRoutable, context.IsSlow);
        Receive<StepSender.Ended>(_steps.OnEnded);
        Receive<Run>(run => OnRun(run, Sender));
        Receive<AwaitRelease>(OnAwaitRelease);
        Receive<OverduePart>(OnOverdue);
        Receive<AvailabilityChanged>(_ => OnAvailabilityChanged());
    }

    private TimeSpan Now => _context.Alarms.Now;

    private string? CutOff => SiteIsolation.RefusalOf(_context);

    /// <param name="context">The coordinator's context.</param>
    /// <param name="coordinator">Returns the coordinator, which starts later.</param>
    /// <param name="start">The node's start number.</param>
    /// <param name="limit">The maximum number of transactions and delayed requests in flight.</param>
    /// <param name="number">The number of its shard.</param>
    public static Props Props(RequestContext context, Func<IActorRef> coordinator, ulong start, int limit, int number) =>
        LocalProps.Of(() => new TransactionsActor(context, coordinator, start, limit, number));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        OnAvailabilityChanged();
        if (_number == 0) Context.System.EventStream.Subscribe(Self, typeof(OverduePart));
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

    private void Reply(IActorRef client, Run run, TransactionOutcome outcome, TransactionCoordinator? open = null)
    {
        var failure = outcome is TransactionOutcome.Unknown ? "unknown" : "aborted";
        if (open is null) Count(outcome is TransactionOutcome.Done ? "committed" : failure);
        var handover = open is null ? null : new Handover<TransactionCoordinator>(open);
        client.Tell(new Ended(outcome) { Open = handover, Refusal = RefusalOf(run, outcome) });
    }

    /// <summary>A replica with a full disk refuses a part as if it were busy, which would blame the network.</summary>
    private string? RefusalOf(Run run, TransactionOutcome outcome)
    {
        if (outcome == Unavailable && CutOff is { } cutOff) return cutOff;
        var lacksReplicas =
            outcome is TransactionOutcome.NotDone { Reason: CommandFailure.TooFewPrimaries or CommandFailure.Unreachable };
        if (!lacksReplicas) return null;
        return (run.Call?.Parts ?? run.Parts).Select(part => ExplainedRefusal.FullDiskAt(_context, part.Key))
            .FirstOrDefault(reason => reason is not null);
    }

    private void OnAvailabilityChanged()
    {
        if (_context.Current.Value is { } ring) _routes.OnAvailabilityChanged(ring, Now);
    }

    private void OnRun(Run run, IActorRef client)
    {
        if (run.Open is { } open) Serve(open.Take(), run, run.Call!, client, Now + run.Timeout);
        else if (_open >= _limit) client.Tell(new Ended(Outcome: null));
        else if (SiteIsolation.IsLasting(_context)) Reply(client, run, Unavailable);
        else Begin(run, run.Call ?? new TransactionCall(run.Parts, [], CallEnding.Commit), client, Now + run.Timeout);
    }

    private void Begin(Run run, TransactionCall call, IActorRef client, TimeSpan deadline)
    {
        var ring = _context.Ring;
        var id = new RequestId(_session, ++_lastTransaction);
        var first = run.Key.Bucket;
        var last = call.Parts.IsEmpty ? run.Key.Bucket : call.Parts[^1].Key.Bucket;
        if (first > last) (first, last) = (last, first);
        if (ring.Buckets.Find(first) is not { } bucket || ring.Buckets.Find(last) is not { } second)
        {
            Reply(client, run, new TransactionOutcome.NotDone(CommandFailure.StaleRing));
            return;
        }

        PartitionId[] partitions = [.. call.Parts.Concat(call.Reads).Select(part => ring.PartitionOf(part.Key))];
        if (_routes.Choose(ring, bucket, partitions, Now) is not { } decider)
        {
            Count("aborted");
            client.Tell(new Ended(Unavailable) { Refusal = CutOff ?? NoMajority });
            return;
        }

        var name = new TransactionName(id, _decisions.StartTimeAt(decider), decider);
        var transaction = new TransactionCoordinator(name, bucket.CreatedAt, ring.PartitionOf, run.Timeout)
        {
            SecondBucket = first == last ? null : (last, second.CreatedAt),
        };
        Serve(transaction, run, call, client, deadline);
    }

    private void Serve(TransactionCoordinator transaction, Run run, TransactionCall call, IActorRef client, TimeSpan deadline)
    {
        var isContended = false;
        var hasReplied = false;
        var hasSentSteps = false;
        var isPlaced = false;
        foreach (var part in call.Parts) isContended |= (_users[part.Key] = _users.GetValueOrDefault(part.Key) + 1) > 1;
        isContended |= call.IsContended;
        transaction.Accept(call with { IsContended = isContended, AwaitsFinish = run.AwaitsFinish }, deadline);
        Drive(transaction, _ =>
        {
            if (transaction.ExpectsCommit && !run.AwaitsFinish) isPlaced = run.TryPlace?.Invoke() == true;
            if (hasReplied || transaction.Outcome is not { } outcome) return;
            hasReplied = true;
            foreach (var part in call.Parts)
            {
                if (--_users[part.Key] == 0) _users.Remove(part.Key);
            }

            // Once later commands have started, another attempt would overwrite what they have written.
            var isConflict = outcome is TransactionOutcome.NotDone { Reason: CommandFailure.Contention };
            var mayRestart = run.Call is null && isConflict && !isPlaced;

            // The bucket's placement has changed since the parts were divided, so they conflict with each other. Every restart
            // would end at once in the same way, until the stack overflowed.
            if (mayRestart && !hasSentSteps) Reply(client, run, new TransactionOutcome.NotDone(CommandFailure.StaleRing));
            else if (mayRestart && Now + RestartAfter < deadline)
                Begin(run, call with { Delay = RestartAfter }, client, deadline);
            else Reply(client, run, outcome, transaction.IsOpen ? transaction : null);
        }, run);
        hasSentSteps = true;
    }

    private void OnAwaitRelease(AwaitRelease delayed)
    {
        var request = delayed.Envelope.Request;
        var client = delayed.Envelope.ReplyTo;
        if (_open >= _limit)
        {
            client.Tell(delayed.HeldReply ?? new ClientProtocol.Busy(request.Request));
            return;
        }

        var wait = new ReleaseWait(request.Key, isWrite: request is ClientProtocol.Put, delayed.Deadline);
        Drive(wait, _ =>
        {
            if (delayed.HeldReply is { } reply) client.Tell(reply);
            else if (wait.IsReleased) _coordinator().Tell(delayed);
            else if (request is ClientProtocol.Put) client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
            else client.Tell(new ClientProtocol.GetDone(request.Request, GetResult.Timeout, SiblingSet.Empty, default));
        });
    }

    private bool IsCoordinatorRunning(TransactionName name) => _context.Ring.Members.Any(member =>
        _context.IsRoutable(member.Id) && StartOf(member.Id) is { } start && CoordinatorMark.IsOn(name, member.Id, start));

    private ulong? StartOf(NodeId node) => node == _context.Self ? _start : _context.Peers.Find(node)?.Start;

    private void OnOverdue(OverduePart part)
    {
        if (part.MayNeedLonger && IsCoordinatorRunning(part.Transaction)) return;
        if (!_overdue.Add(part)) return;
        var recovery = new PartRecovery(part.Transaction, part.Key, _context.Timeouts.Request);
        Drive(recovery, hasEnded =>
        {
            if (!hasEnded) return;
            _overdue.Remove(part);
            Count(recovery.Decision is null ? "undecided" : "recovered");
            if (recovery.Decision is { } decision) part.Holder?.Tell(new PartDecided(part, decision));
        });
    }

    /// <summary>
    /// Runs a sequence to its end. After each result, calls <paramref name="progressed"/> with whether it has ended.
    /// </summary>
    private void Drive(IStepSequence sequence, Action<bool> progressed, Run? run = null)
    {
        var first = new List<StepRequest>();
        var inFlight = 0;
        sequence.Start(Now, first);
        if (first.Count == 0) progressed(true);
        else _open++;
        Send(first);

        void Send(List<StepRequest> requests)
        {
            inFlight += requests.Count;
            foreach (var request in requests)
            {
                if (request.Step.Kind == StepKind.Propose) _decisions.Send(request, result => OnResult(request, result));
                else _steps.Send(request, result => OnResult(request, result), LimitOf(request), run is { IsInspection: true });
            }
        }

        int LimitOf(StepRequest request) => run?.ReplyLimitOf?.Invoke(request.Key) ?? 0;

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

    /// <summary>Runs a transaction whose parts are given in partition order. The reply is <see cref="Ended"/>.</summary>
    /// <param name="Parts">The parts, in one bucket. The last part of a first <see cref="Call"/> may add another.</param>
    /// <param name="Timeout">The time allowed for each of the transaction's three phases.</param>
    public sealed record Run(ImmutableArray<TransactionPart> Parts, TimeSpan Timeout) : ILocalMessage
    {
        /// <summary>Selects the shard.</summary>
        public BucketKey Key { get; init; } = Parts.IsEmpty ? default : Parts[0].Key;

        /// <summary>Set if this is one of several calls of the transaction, and has any number of parts in any order.</summary>
        public TransactionCall? Call { get; init; }

        /// <summary>The transaction, as its previous call has returned it.</summary>
        public Handover<TransactionCoordinator>? Open { get; init; }

        /// <summary>Returns the largest reply of the part with a key. If null, there is no limit.</summary>
        public Func<BucketKey, int>? ReplyLimitOf { get; init; }

        /// <inheritdoc cref="ClientProtocol.RunCommand.IsInspection"/>
        public bool IsInspection { get; init; }

        /// <inheritdoc cref="TransactionCall.AwaitsFinish"/>
        public bool AwaitsFinish { get; init; }

        /// <summary>
        /// Is called if the transaction <see cref="TransactionCoordinator.ExpectsCommit"/>, unless <see cref="AwaitsFinish"/>.
        /// Returns whether later commands may now start, in which case an abort is final. It runs in the actor, and must not
        /// block.
        /// </summary>
        public Func<bool>? TryPlace { get; init; }
    }

    /// <param name="Outcome">Null if the node was too busy to begin.</param>
    public sealed record Ended(TransactionOutcome? Outcome) : ILocalMessage, IDeadLetterSuppression
    {
        /// <summary>The transaction, if another call may follow.</summary>
        public Handover<TransactionCoordinator>? Open { get; init; }

        /// <summary>The error for the client if a majority is missing or full, or this site is cut off; otherwise null.</summary>
        public string? Refusal { get; init; }
    }

    /// <summary>A plain read or write that met a reservation. It is returned to the coordinator once that has ended.</summary>
    public sealed record AwaitRelease(RequestEnvelope Envelope, TimeSpan Deadline) : ILocalMessage
    {
        /// <summary>The reply to a write that a primary may have stored. Only its origin can repeat such a write.</summary>
        public IWireMessage? HeldReply { get; init; }
    }
}
