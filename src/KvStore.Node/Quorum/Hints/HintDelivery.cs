using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Hints;

/// <summary>
/// /user/kv/hints/to-NODE: delivers hints to one node. It reads the key's current state from the local replica, sends it as a
/// merge, and reports the outcome. A hint for a different primary, or one without a state, counts as delivered only when the node
/// has confirmed that it will compare the partition.
/// <para>A child of the hint actor, which decides what to deliver and how much at a time. If this actor fails, the deliveries in
/// flight are reported as undelivered.</para>
/// </summary>
internal sealed class HintDelivery : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly HintContext _context;
    private readonly NodeId _target;
    private readonly Dictionary<long, InFlight> _inFlight = [];
    private long _lastTag;

    public HintDelivery(HintContext context, NodeId target)
    {
        _context = context;
        _target = target;
        Receive<Deliver>(OnDeliver);
        Receive<Tagged>(OnAnswer);
        Receive<Tick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(HintContext context, NodeId target) => LocalProps.Of(() => new HintDelivery(context, target));

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TimeSpan.FromSeconds(1));

    protected override void PostStop()
    {
        foreach (var delivery in _inFlight.Values) Context.Parent.Tell(new Undelivered(delivery.Request.Hint));
    }

    private void OnDeliver(Deliver deliver)
    {
        var tag = ++_lastTag;
        var hint = deliver.Hint;
        // The state is delivered under the epoch in which it was read, so it is discarded if its bucket is dropped meanwhile.
        var epoch = _context.Ring.Epoch;
        _inFlight.Add(tag, new InFlight(deliver, Now + Timeout, epoch));
        _context.Replicas.Tell(
            new ReplicaProtocol.ReadReplica(epoch, hint.Partition, hint.Key, Timeout), new TaggedRef(Self, tag));
    }

    private void OnAnswer(Tagged tagged)
    {
        if (!_inFlight.TryGetValue(tagged.Tag, out var delivery)) return;
        switch (tagged.Answer)
        {
            case ReplicaProtocol.ReplicaRead { Answer.Kind: ReadReplyKind.Found } read:
                Send(tagged.Tag, delivery, read.Answer.Set);
                break;
            case ReplicaProtocol.ReplicaRead { Answer.Kind: ReadReplyKind.NotFound or ReadReplyKind.NoInformation }:
                // The copy may have been in a damaged block. The other primaries then have a write that this one lacks.
                RequestComparison(tagged.Tag, delivery.Request.Hint);
                break;
            case ReplicaProtocol.ReplicaStored when delivery.Request.IsOnBehalf:
                RequestComparison(tagged.Tag, delivery.Request.Hint);
                break;
            case ReplicaProtocol.ReplicaStored or NodeProtocol.RangeMarked:
                _inFlight.Remove(tagged.Tag);
                Context.Parent.Tell(
                    new Delivered(delivery.Request.Hint, delivery.Request.Generation, delivery.Hash, _inFlight.Count == 0));
                break;
            default:
                _inFlight.Remove(tagged.Tag);
                Context.Parent.Tell(new Undelivered(delivery.Request.Hint));
                break;
        }
    }

    private void Send(long tag, InFlight delivery, SiblingSet set)
    {
        _inFlight[tag] = delivery with { Hash = set.Hash };
        var hint = delivery.Request.Hint;
        _context.ReplicasOf(_target).Tell(
            new ReplicaProtocol.StoreReplica(delivery.Epoch, hint.Partition, hint.Key, set, FallbackFor: null, Timeout),
            new TaggedRef(Self, tag));
    }

    private void RequestComparison(long tag, HintId hint) => _context.HintsOf(_target, Context.Parent)
        .Tell(new NodeProtocol.RangeDirty(_context.Self, hint.Primary, hint.Partition), new TaggedRef(Self, tag));

    private void OnTick()
    {
        foreach (var (tag, delivery) in _inFlight.Where(entry => entry.Value.Until <= Now).ToList())
        {
            _inFlight.Remove(tag);
            Context.Parent.Tell(new Undelivered(delivery.Request.Hint));
        }
    }

    /// <summary>
    /// Delivers the state of the hint's key. The reply is <see cref="Delivered"/> or <see cref="Undelivered"/>.
    /// </summary>
    /// <param name="IsOnBehalf">Whether the target is a different primary than the hint's, and must be notified of that.</param>
    public sealed record Deliver(HintId Hint, ulong Generation, bool IsOnBehalf) : ILocalMessage;

    /// <param name="Hash">The hash of the delivered state; 0 if there was nothing to deliver.</param>
    /// <param name="IsLast">Whether no other delivery to that node is in flight.</param>
    public sealed record Delivered(HintId Hint, ulong Generation, ulong Hash, bool IsLast) : ILocalMessage;

    /// <summary>The node rejected the state or did not reply in time, or the local state is unreadable.</summary>
    public sealed record Undelivered(HintId Hint) : ILocalMessage;

    private sealed record InFlight(Deliver Request, TimeSpan Until, RingEpoch Epoch, ulong Hash = 0);

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
