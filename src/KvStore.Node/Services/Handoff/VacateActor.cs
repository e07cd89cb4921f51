using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Hints;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Makes sure that a partition's keys on this node, which is not its primary, may be removed. It waits until no hint refers to
/// them, has the replica refuse further requests, and counts the hints again. It then tells its parent <see cref="Ended"/>, and
/// stops.
/// <para>Invariant: the last count began after the replica had answered its last write.</para>
/// </summary>
internal sealed class VacateActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>How long it waits for the number of hints to fall, or for the replica to retire its dots.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly HandoffContext _context;
    private readonly PartitionId _partition;
    private readonly bool _isForImage;
    private int _fewestHints = int.MaxValue;
    private (HintActor.CountHints Count, long Vacancy)? _lastCheck;

    /// <param name="context">This node's handoff context.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="isForImage">Whether to hand the hints over and accept no new ones. Otherwise any hint is a failure.</param>
    public VacateActor(HandoffContext context, PartitionId partition, bool isForImage)
    {
        _context = context;
        _partition = partition;
        _isForImage = isForImage;
        Receive<Poll>(_ => CountHints());
        Receive<HintActor.HintsCounted>(OnCounted);
        Receive<HandoffMessages.Vacated>(vacated => { _lastCheck = (CountHints(), vacated.Vacancy); });
        Receive<GiveUp>(_ => End(vacancy: null));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context, PartitionId partition, bool isForImage) =>
        LocalProps.Of(() => new VacateActor(context, partition, isForImage));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Poll), new Poll(), PollEvery);
        Timers.StartSingleTimer(nameof(GiveUp), new GiveUp(), Patience);
        CountHints();
    }

    private HintActor.CountHints CountHints()
    {
        var request = new HintActor.CountHints(_partition, Vacates: _isForImage);
        _context.Hints.Tell(request);
        return request;
    }

    private void OnCounted(HintActor.HintsCounted counted)
    {
        if (counted.Count < _fewestHints) Timers.StartSingleTimer(nameof(GiveUp), new GiveUp(), Patience);
        _fewestHints = Math.Min(_fewestHints, counted.Count);

        // A hint stands for a copy that a quorum has counted, or that an unreachable primary still needs.
        if (counted.Count > 0)
        {
            if (!_isForImage) End(vacancy: null);
            return;
        }

        // Any earlier count may have missed a copy that the replica stored just before it began to refuse requests.
        if (_lastCheck is var (count, vacancy) && ReferenceEquals(count, counted.Request)) End(vacancy);
        else _context.Replicas.Tell(new HandoffMessages.Vacate(_partition));
    }

    private void End(long? vacancy)
    {
        Context.Parent.Tell(new Ended(_partition, vacancy));
        Context.Stop(Self);
    }

    /// <summary>The outcome. <paramref name="Vacancy"/> is null if the keys are still needed.</summary>
    public sealed record Ended(PartitionId Partition, long? Vacancy) : ILocalMessage;

    private sealed class Poll : ILocalMessage;

    private sealed class GiveUp : ILocalMessage;
}
