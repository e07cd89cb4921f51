using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.SizeLimits;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Counting;
using KvStore.Wire;

namespace KvStore.Node.SizeLimits;

/// <summary>
/// /user/kv/limit-N: counts one bucket for its <see cref="SizeControl"/>, and runs its <see cref="Evictor"/>. It stores nothing,
/// so a restart only counts again. A child of the node supervisor, which replaces it when the limit changes.
/// </summary>
internal sealed class SizeLimitActor : ReceiveActor, IWithTimers
{
    /// <summary>A count is repeated after this time, because a restarted coordinator may have lost it.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(30);

    private readonly LimitContext _context;
    private readonly BucketUse _use;
    private readonly SizeControl _control;
    private readonly Evictor? _evictor;
    private long _ownTag, _restTag;
    private KeysCounted? _own, _rest;
    private TimeSpan _countsUntil;

    public SizeLimitActor(LimitContext context, BucketUse use)
    {
        _context = context;
        _use = use;
        _control = new SizeControl(use);
        _evictor = use.Bucket.Evicts ? new Evictor(context, use, _control, Self) : null;
        Receive<Tick>(_ => OnTick());
        Receive<Tagged>(reply =>
        {
            if (reply.Answer is KeysCounted counted) OnCounted(reply.Tag, counted);
            else _evictor?.OnReply(reply);
            Continue();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long Now => _context.Requests.Clock.Now;

    public static Props Props(LimitContext context, BucketUse use) => LocalProps.Of(() => new SizeLimitActor(context, use));

    protected override void PreStart() => SetTimer();

    private void SetTimer() => Timers.StartSingleTimer(
        nameof(Tick), new Tick(), TimeSpan.FromMilliseconds(SizeControl.Tick + 1 - Now % SizeControl.Tick));

    private void OnTick()
    {
        SetTimer();
        var requests = _context.Requests;
        foreach (var (leader, hashes) in _use.Recent?.Unseen.Take() ?? [])
            requests.Peers.Link(leader).Tell(new BatchProtocol.KeysUsed(_use.Bucket.Name, hashes), ActorRefs.NoSender);
        if (requests.Alarms.Now >= _countsUntil && _control.TryBeginCount(Now, requests.Ring.Members.Length))
        {
            var led = _evictor?.FindPartitions() ?? [];
            _countsUntil = requests.Alarms.Now + CountTimeout;
            (_ownTag, _own) = Count([.. led]);
            (_restTag, _rest) = Count([.. requests.Ring.Partitions.Except(led)]);
        }
        Continue();
    }

    private (long Tag, KeysCounted? Result) Count(HashSet<PartitionId> partitions)
    {
        var tag = _context.Node.Disk.NextLife();
        var bucket = _use.Bucket;
        if (partitions.Count == 0) return (tag, new KeysCounted(default, []));
        _context.Coordinator.Tell(
            new CountKeys(bucket.Name, IsEstimate: true, partitions) { WithRows = bucket.IsStrong, IsUrgent = true },
            new TaggedRef(Self, tag));
        return (tag, null);
    }

    /// <summary>A partition that no primary has counted is left out, so a failure never evicts too much.</summary>
    private void OnCounted(long tag, KeysCounted counted)
    {
        if (tag == _ownTag) _own = counted;
        else if (tag == _restTag) _rest = counted;
        else return;
        if (_own is null || _rest is null) return;
        _countsUntil = TimeSpan.Zero;
        var open = _own.Open.Length + _rest.Open.Length;
        if (open >= _context.Requests.Ring.PartitionCount) return;
        _control.OnCounted(_own.Sum.Bytes + _rest.Sum.Bytes + _rest.Rows.Bytes, _own.Sum, Now, isComplete: open == 0);
        if (_control.HasCrossed) AnnounceCrossing();
    }

    private void AnnounceCrossing()
    {
        var requests = _context.Requests;
        if (!Version7.AnnouncesCrossedLimits(requests.Ring.Level)) return;
        foreach (var member in requests.Ring.Members)
        {
            if (member.Id != requests.Self && requests.IsRoutable(member.Id))
                requests.Peers.Link(member.Id).Tell(new BatchProtocol.LimitCrossed(_use.Bucket.Name), ActorRefs.NoSender);
        }
    }

    private void Continue()
    {
        _use.WhyFull = _control.WhyFull(Now, _context.Requests.Ring.Members.Select(member => member.Id).FirstOrDefault(IsFull));
        _evictor?.Continue();
    }

    private bool IsFull(NodeId node) => _context.Requests.IsRoutable(node) && SizeControl.IsNearlyFull(
        node == _context.Requests.Self ? _context.Node.Descriptions.OwnDisk : _context.Node.Descriptions.Of(node)?.Disk);

    private sealed class Tick : ILocalMessage;
}
