using Akka.Actor;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.PartitionLogs;
using KvStore.Wire;

namespace KvStore.Node.Decisions;

/// <summary>
/// /user/kv/decisions: runs a <see cref="DecisionReview"/> for the logs whose sweeps ask for one, and answers the reviews of all
/// members. It repeats nothing, because the next sweep asks again. A child of the node supervisor.
/// </summary>
internal sealed class DecisionsActor : ReceiveActor, IWithTimers
{
    /// <summary>A period ends in all logs at once, so they share a round. It is also the least time that a round has.</summary>
    private static readonly TimeSpan GatherFor = TimeSpan.FromSeconds(10);

    private readonly LogContext _context;
    private readonly SortedDictionary<PartitionId, LedgerSweep> _waiting = [];
    private readonly Dictionary<PartitionId, LedgerSweep> _firstInAbsence = [];
    private readonly LinkSilences _silences = new();
    private DecisionReview? _review;
    private long _round;

    public DecisionsActor(LogContext context)
    {
        _context = context;
        Receive<Review>(review =>
        {
            if (_waiting.Count == 0) Timers.StartSingleTimer(nameof(Gathered), new Gathered(), GatherFor);
            _waiting[review.Decider] = new LedgerSweep(review.ClosedBefore, review.StoredBefore, Now);
        });
        Receive<Gathered>(_ => Begin());
        Receive<Tagged>(OnReply);
        Receive<LogProtocol.FindOldestReservation>(
            find => context.Storage.Tell(new OldestReservationJob(Sender, context, find.Epoch, SilenceOf(find.Absent))));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(LogContext context) => LocalProps.Of(() => new DecisionsActor(context));

    private void Begin()
    {
        var requests = _context.Requests;
        var ring = _context.Requests.Ring;
        _review = DecisionReview.Begin(
            ring, node => node == requests.Self || requests.Reachability.IsUnsuspected(node), _waiting, _firstInAbsence);
        _waiting.Clear();
        if (_review is null) return;
        _round = _context.Disk.NextLife();
        var find = new LogProtocol.FindOldestReservation(ring.Epoch) { Absent = _review.Absent };
        foreach (var member in ring.Members.Where(member => !find.Absent.Contains(member.Id)))
        {
            var recipient = member.Id == requests.Self ? Self : requests.Peers.Link(member.Id);
            recipient.Tell(find, new TaggedRef(Self, _round));
        }
    }

    private void OnReply(Tagged reply)
    {
        if (_review is null || reply.Tag != _round || reply.Answer is not LogProtocol.OldestReservation oldest) return;
        foreach (var (decider, forget) in _review.OnReply(oldest.Node, oldest.StartedAt, Now - oldest.Silence))
            _context.Coordinator()?.Tell(PartitionRequests.To(decider, forget, _context.Requests), new TaggedRef(Self, _round));
    }

    /// <summary>Returns the time for which this node has had no link to any of some members.</summary>
    private TimeSpan SilenceOf(IEnumerable<NodeId> absent)
    {
        var peers = _context.Requests.Peers;
        return absent.Select(node => _silences.Observe(node, peers.IsLinked(node), peers.ChangesOf(node), Now))
            .DefaultIfEmpty().Min();
    }

    /// <summary>From a log that has decisions of closed periods.</summary>
    public sealed record Review(PartitionId Decider, long ClosedBefore, long StoredBefore) : ILocalMessage;

    private sealed class Gathered : ILocalMessage;
}
