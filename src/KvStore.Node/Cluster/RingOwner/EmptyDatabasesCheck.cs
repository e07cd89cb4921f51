using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Counting;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Determines which of the given databases are empty, and returns the bucket change to its parent with the result. A database
/// that is not counted in time is assumed to have keys. Parent: the ring owner; lives for one change.
/// </summary>
internal sealed class EmptyDatabasesCheck : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly IActorRef _coordinator;
    private readonly List<BucketName> _left;
    private DatabaseSet _vacant;

    public EmptyDatabasesCheck(
        IActorRef coordinator, IEnumerable<BucketName> databases, RingCommands.ChangeBucket change, IActorRef requester)
    {
        (_coordinator, _left) = (coordinator, [.. databases]);
        Receive<KeysCounted>(counted =>
        {
            _vacant = _left.Where(counted.Vacant.Contains).Aggregate(_vacant, (others, database) => others.With(database));
            _left.RemoveAt(0);
            _left.RemoveAll(counted.Vacant.Contains);
            if (_left.Count == 0) End();
            else CountNext();
        });
        Receive<ReceiveTimeout>(_ => End());

        void End()
        {
            Context.Parent.Tell(change with { Vacant = _vacant }, requester);
            Context.Stop(Self);
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        IActorRef coordinator, IEnumerable<BucketName> databases, RingCommands.ChangeBucket change, IActorRef requester) =>
        LocalProps.Of(() => new EmptyDatabasesCheck(coordinator, databases, change, requester));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(Timeout), ReceiveTimeout.Instance, Timeout);
        CountNext();
    }

    private void CountNext() => _coordinator.Tell(new CountKeys(_left[0], IsEstimate: false));
}
