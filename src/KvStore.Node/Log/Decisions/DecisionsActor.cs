using Akka.Actor;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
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
    private readonly SortedDictionary<PartitionId, long> _waiting = [];
    private DecisionReview? _review;
    private long _round;

    public DecisionsActor(LogContext context)
    {
        _context = context;
        Receive<Review>(review =>
        {
            if (_waiting.Count == 0) Timers.StartSingleTimer(nameof(Gathered), new Gathered(), GatherFor);
            _waiting[review.Decider] = review.ClosedBefore;
        });
        Receive<Gathered>(_ => Begin());
        Receive<Tagged>(OnReply);
        Receive<LogProtocol.FindOldestReservation>(
            find => context.Storage.Tell(new OldestReservationJob(Sender, context, find.Epoch)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(LogContext context) => LocalProps.Of(() => new DecisionsActor(context));

    private void Begin()
    {
        var (requests, ring) = (_context.Requests, _context.Requests.Ring);
        _review = DecisionReview.Begin(ring, node => node == requests.Self || requests.Reachability.IsReachable(node), _waiting);
        _waiting.Clear();
        if (_review is null) return;
        _round = _context.Disk.NextLife();
        foreach (var member in ring.Members)
        {
            var recipient = member.Id == requests.Self ? Self : requests.Peers.Link(member.Id);
            recipient.Tell(new LogProtocol.FindOldestReservation(ring.Epoch), new TaggedRef(Self, _round));
        }
    }

    private void OnReply(Tagged reply)
    {
        if (_review is null || reply.Tag != _round || reply.Answer is not LogProtocol.OldestReservation oldest) return;
        foreach (var (decider, forget) in _review.OnReply(oldest.Node, oldest.StartedAt))
            _context.Coordinator()?.Tell(PartitionRequests.To(decider, forget, _context.Requests), new TaggedRef(Self, _round));
    }

    /// <summary>From a log that has decisions of closed periods.</summary>
    public sealed record Review(PartitionId Decider, long ClosedBefore) : ILocalMessage;

    private sealed class Gathered : ILocalMessage;
}
