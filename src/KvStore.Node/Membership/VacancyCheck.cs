using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node.Counting;

namespace KvStore.Node.Membership;

/// <summary>
/// Finds out which of some databases have no keys, and hands a change of a bucket back with that. One that is not counted in time may have some. Parent: the
/// ring's owner; lives for one change.
/// </summary>
internal sealed class VacancyCheck : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    private readonly IActorRef _coordinator;
    private readonly Queue<BucketName> _left;
    private DatabaseSet _vacant;

    public VacancyCheck(IActorRef coordinator, IEnumerable<BucketName> databases, RingCommands.ChangeBucket change, IActorRef asker)
    {
        (_coordinator, _left) = (coordinator, new Queue<BucketName>(databases));
        Receive<QuorumCount.KeysCounted>(counted =>
        {
            if (_left.Dequeue() is var database && counted.Vacant.Contains(database)) _vacant = _vacant.With(database);
            if (_left.Count == 0) End();
            else CountNext();
        });
        Receive<ReceiveTimeout>(_ => End());

        void End()
        {
            Context.Parent.Tell(change with { Vacant = _vacant }, asker);
            Context.Stop(Self);
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef coordinator, IEnumerable<BucketName> databases, RingCommands.ChangeBucket change, IActorRef asker) =>
        LocalProps.Of(() => new VacancyCheck(coordinator, databases, change, asker));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(Patience), ReceiveTimeout.Instance, Patience);
        CountNext();
    }

    private void CountNext() => _coordinator.Tell(new QuorumCount.CountKeys(_left.Peek(), IsEstimate: false));
}
