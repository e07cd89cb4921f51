using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Counting;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Determines which of the given buckets are empty, and returns the bucket change to its parent with the result. A bucket that is
/// not counted in time is assumed to have keys. Parent: the ring owner; lives for one count.
/// <para>Invariant: a result with <see cref="RingCommands.ChangeBucket.PausedAt"/> was counted after the nodes had confirmed the
/// pause.</para>
/// </summary>
internal sealed class EmptyBucketsCheck : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly IActorRef _coordinator;
    private readonly IActorRef _requester;
    private readonly RingCommands.ChangeBucket _change;
    private readonly bool _pausesWrites;
    private readonly List<BucketName> _left;
    private readonly List<BucketName> _vacant = [];
    private RingEpoch? _pausedAt;

    public EmptyBucketsCheck(
        IActorRef coordinator, ImmutableArray<BucketName> buckets, RingCommands.ChangeBucket change, IActorRef requester,
        bool pausesWrites)
    {
        _coordinator = coordinator;
        _requester = requester;
        _change = change;
        _pausesWrites = pausesWrites;
        _left = [.. buckets];
        Receive<RingCommands.Answered>(OnPaused);
        Receive<KeysCounted>(OnCounted);
        Receive<ReceiveTimeout>(_ => End());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        IActorRef coordinator, ImmutableArray<BucketName> buckets, RingCommands.ChangeBucket change, IActorRef requester,
        bool pausesWrites) =>
        LocalProps.Of(() => new EmptyBucketsCheck(coordinator, buckets, change, requester, pausesWrites));

    protected override void PreStart()
    {
        if (_pausesWrites) Context.Parent.Tell(new RingCommands.PauseWrites([.. _left]));
        else BeginCounting();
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

        // A node that does not know of the pause still acknowledges writes. A database can change while a node is down.
        var isConfirmed = BucketRenewal.NeedsAllVacant(_change.Change) ? answer.Unconfirmed.Count == 0 : !answer.HasLateMembers;
        if (isConfirmed) BeginCounting();
        else End();
    }

    private void BeginCounting()
    {
        Timers.StartSingleTimer(nameof(Timeout), ReceiveTimeout.Instance, Timeout);
        CountNext();
    }

    private void OnCounted(KeysCounted counted)
    {
        var asked = _left[0];
        var isEmpty = counted.Open.IsEmpty && counted.Sum.Keys == 0;
        _vacant.AddRange(_left.Where(bucket => counted.Vacant.Contains(bucket) || (isEmpty && bucket == asked)));
        _left.RemoveAll(bucket => bucket == asked || counted.Vacant.Contains(bucket));
        if (_left.Count == 0) End();
        else CountNext();
    }

    /// <summary>The requests that wait for the end of the pause may have made the node busy.</summary>
    private void CountNext() => _coordinator.Tell(new CountKeys(_left[0], IsEstimate: false) { IsUrgent = _pausesWrites });

    private void End()
    {
        Context.Parent.Tell(_change with { Vacant = [.. _vacant], PausedAt = _pausedAt }, _requester);
        Context.Stop(Self);
    }
}
