using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Counting;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Determines which of the given buckets are empty, and returns the bucket change to its parent with the result. A bucket that is
/// not counted in time is assumed to have keys. Parent: the ring owner; lives for one count.
/// <para>Invariant: a result with <see cref="RingCommands.ChangeBucket.PausedAt"/> covers the hints and the primaries of all
/// members, each of which has confirmed the pause.</para>
/// </summary>
internal sealed class EmptyBucketsCheck : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly RingOwnerContext _context;
    private readonly IActorRef _requester;
    private readonly RingCommands.ChangeBucket _change;
    private readonly bool _pausesWrites;
    private readonly List<BucketName> _left;
    private readonly List<BucketName> _vacant = [];
    private readonly HashSet<NodeId> _awaitedHints = [];
    private RingEpoch? _pausedAt;
    private ImmutableSortedSet<NodeId>? _pausedMembers;

    public EmptyBucketsCheck(
        RingOwnerContext context, ImmutableArray<BucketName> buckets, RingCommands.ChangeBucket change, IActorRef requester,
        bool pausesWrites)
    {
        _context = context;
        _requester = requester;
        _change = change;
        _pausesWrites = pausesWrites;
        _left = [.. buckets];
        Receive<RingCommands.Answered>(OnPaused);
        Receive<NodeProtocol.HintsFound>(OnHintsFound);
        Receive<ReplicaProtocol.ReplicaRefused>(_ => End()); // a member has become unreachable
        Receive<KeysCounted>(OnCounted);
        Receive<ReceiveTimeout>(_ => End());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        RingOwnerContext context, ImmutableArray<BucketName> buckets, RingCommands.ChangeBucket change, IActorRef requester,
        bool pausesWrites) =>
        LocalProps.Of(() => new EmptyBucketsCheck(context, buckets, change, requester, pausesWrites));

    protected override void PreStart()
    {
        if (_pausesWrites)
        {
            Context.Parent.Tell(new RingCommands.PauseWrites([.. _left]));
            return;
        }
        StartTimer();
        CountNext();
    }

    private void OnPaused(RingCommands.Answered answer)
    {
        if (answer.Outcome != RingCommands.Outcome.Done)
        {
            // Whatever has become of the pause, the change itself was not proposed.
            var message = answer.Outcome == RingCommands.Outcome.Refused
                ? answer.Message
                : "The nodes did not agree in time. Nothing was changed. Check that a majority of them is up, and try again.";
            _requester.Tell(answer with { Outcome = RingCommands.Outcome.Refused, Message = message });
            Context.Stop(Self);
            return;
        }
        _pausedAt = answer.Epoch;

        // A node that does not know of the pause still acknowledges writes.
        if (answer.Unconfirmed.Count > 0)
        {
            End();
            return;
        }

        // Hints come first. One that is delivered between the two searches is then found at its primary.
        StartTimer();
        _pausedMembers = [.. _context.Ring.Value!.Voters()];
        _awaitedHints.UnionWith(_pausedMembers);
        foreach (var member in _pausedMembers) _context.Routes.HintsOf(member).Tell(new NodeProtocol.FindHints([.. _left]));
    }

    private void OnHintsFound(NodeProtocol.HintsFound found)
    {
        var wasAwaited = _awaitedHints.Remove(found.From);
        if (!wasAwaited) return;
        _left.RemoveAll(found.Buckets.Contains);
        if (_awaitedHints.Count == 0) CountNext();
    }

    private void StartTimer() => Timers.StartSingleTimer(nameof(Timeout), ReceiveTimeout.Instance, Timeout);

    private void OnCounted(KeysCounted counted)
    {
        var asked = _left[0];
        var isEmpty = counted.Open.IsEmpty && counted.Sum.Keys == 0;
        _vacant.AddRange(_left.Where(bucket => counted.Vacant.Contains(bucket) || (isEmpty && bucket == asked)));
        _left.RemoveAll(bucket => bucket == asked || counted.Vacant.Contains(bucket));
        CountNext();
    }

    private void CountNext()
    {
        if (_left.Count == 0)
        {
            End();
            return;
        }

        // It is urgent, because the requests that wait for the end of the pause may have made the node busy.
        var count = new CountKeys(_left[0], IsEstimate: false) { IsUrgent = _pausesWrites, RequiredMembers = _pausedMembers };
        _context.Coordinator()?.Tell(count);
    }

    private void End()
    {
        Context.Parent.Tell(_change with { Vacant = [.. _vacant], PausedAt = _pausedAt }, _requester);
        Context.Stop(Self);
    }
}
