using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Wire;

namespace KvStore.Node.Hints;

/// <summary>
/// Answers one <see cref="NodeProtocol.FindHints"/>. It reads the hinted copies, because a hint stays until its primary returns,
/// even if its key has been deleted or flushed. Parent: the hint actor.
/// <para>Invariant: a copy that cannot be read in time counts as live.</para>
/// </summary>
internal sealed class HintSearch : ReceiveActor, IWithTimers
{
    /// <summary>Half of the time for which the requester waits, with the buckets paused.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private readonly HintContext _context;
    private readonly IActorRef _requester;
    private readonly Queue<HintId> _unread;
    private readonly List<BucketName> _found = [];

    public HintSearch(HintContext context, HintId[] copies, IActorRef requester)
    {
        _context = context;
        _requester = requester;
        _unread = new Queue<HintId>(copies);
        Receive<ReplicaProtocol.ReplicaRead>(read => OnRead(MayBeLive(read.Answer)));
        Receive<ReplicaProtocol.ReplicaRefused>(_ => OnRead(mayBeLive: true));
        Receive<ReceiveTimeout>(_ => End());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HintContext context, HintId[] copies, IActorRef requester) =>
        LocalProps.Of(() => new HintSearch(context, copies, requester));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(Timeout), ReceiveTimeout.Instance, Timeout);
        ReadNext();
    }

    /// <summary>A reply to the failed instance would be taken for that of another copy. The requester times out.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    private static bool MayBeLive(ReadReply copy) => copy.Kind switch
    {
        ReadReplyKind.Found => !copy.Set.IsDeadAt(NodeClock.Get(Context.System).Now),
        ReadReplyKind.Unreadable => true,
        _ => false,
    };

    private void OnRead(bool mayBeLive)
    {
        var copy = _unread.Dequeue();
        if (mayBeLive) _found.Add(copy.Key.Bucket);
        ReadNext();
    }

    private void ReadNext()
    {
        while (_unread.TryPeek(out var skipped) && _found.Contains(skipped.Key.Bucket)) _unread.Dequeue();
        if (!_unread.TryPeek(out var next))
        {
            End();
            return;
        }
        _context.Replicas.Tell(
            new ReplicaProtocol.ReadReplica(_context.Ring.Epoch, next.Partition, next.Key, Timeout) { IsInspection = true });
    }

    private void End()
    {
        var buckets = _found.Union(_unread.Select(copy => copy.Key.Bucket));
        _requester.Tell(new NodeProtocol.HintsFound(_context.Self, [.. buckets]));
        Context.Stop(Self);
    }
}
