using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.SizeLimits;

/// <summary>
/// Deletes keys of one bucket in the partitions that this node leads. It works in rounds: a scan, and then an
/// <see cref="Eviction"/> for each batch of its keys. Nothing is retried, because a later scan finds what is left. Owned by a
/// <see cref="SizeLimitActor"/>.
/// </summary>
internal sealed class Evictor(LimitContext context, BucketUse use, SizeControl control, IActorRef self)
{
    private const int MaxInFlight = 16;

    /// <summary>A partition with this many tombstones is reaped early, because every scan must skip them.</summary>
    private const int ManyTombstones = 2048;

    /// <summary>The milliseconds for which an expired value is kept, so that its expiry is announced first.</summary>
    private const long ExpiryGrace = 10_000;

    private static readonly TimeSpan SweepEvery = TimeSpan.FromMinutes(1), ReplyTimeout = TimeSpan.FromSeconds(15);

    private readonly ulong _session = ClientActor.NewSession(context.Node.Disk.ActorSystem);
    private readonly Queue<Eviction> _unsent = new();
    private readonly Dictionary<long, Eviction> _sent = [];
    private readonly Queue<PartitionId> _unswept = new();
    private PartitionId[] _partitions = [];
    private SampleScan.Cursor _cursor;
    private byte[]? _sweepFrom;
    private long? _scan;
    private ulong _lastRequest, _settled;
    private long _tombstones;
    private bool _hasSwept, _hasSucceeded;
    private TimeSpan _waitsUntil, _sweepAt = context.Requests.Alarms.Now + SweepEvery;

    private RequestContext Requests => context.Requests;

    /// <summary>
    /// Updates and returns the partitions whose first reachable primary is this node. A slow primary keeps its partitions: after
    /// a network partition, each side considers the other slow, and both would evict the same excess.
    /// </summary>
    public PartitionId[] FindPartitions()
    {
        var ring = Requests.Ring;
        return _partitions =
        [
            .. ring.Partitions.Where(partition => ring.PreferenceList(partition, use.Bucket.Quorum.N).ServingCandidates
                .FirstOrDefault(Requests.IsRoutable) == Requests.Self),
        ];
    }

    public void OnReply(Tagged reply)
    {
        if (_sent.Remove(reply.Tag, out var eviction)) OnEvicted(eviction, reply.Answer);
        if (reply.Tag != _scan) return;
        _scan = null;
        _settled = _lastRequest;
        _hasSucceeded = false;
        var victims = reply.Answer is SampleScan.Result sampled ? OnSampled(sampled) : OnSwept((SweepScan.Result)reply.Answer);
        foreach (var batch in Eviction.Of(victims, use.Bucket, Requests.Ring)) _unsent.Enqueue(batch);
    }

    public void Continue()
    {
        if (Requests.Alarms.Now >= _waitsUntil)
        {
            _scan = null;
            _sent.Clear();
        }
        while (_sent.Count < MaxInFlight && _unsent.TryDequeue(out var eviction)) Send(eviction);
        if (_scan is null && _sent.Count == 0) Scan();
    }

    /// <summary>Sweeping and evicting take turns while both have work.</summary>
    private void Scan()
    {
        if (_unswept.Count == 0 && Requests.Alarms.Now >= _sweepAt)
        {
            _sweepAt = Requests.Alarms.Now + SweepEvery;
            _tombstones = 0;
            foreach (var partition in FindPartitions()) _unswept.Enqueue(partition);
        }
        var evicts = control.Excess > 0 && _partitions.Length > 0;
        if (!evicts && _unswept.Count == 0) return;
        _hasSwept = _unswept.Count > 0 && !(evicts && _hasSwept);
        _scan = NextTag();
        var replyTo = new TaggedRef(self, _scan.Value);
        var now = Requests.Clock.Now;
        context.Storage.Tell(_hasSwept
            ? new SweepScan(replyTo, use.Bucket, _unswept.Peek(), _sweepFrom, now - ExpiryGrace)
            : new SampleScan(replyTo, use.Bucket, _partitions, _cursor, control.Excess * SizeControl.SampleFactor, now));
    }

    private List<Victim> OnSampled(SampleScan.Result result)
    {
        _cursor = result.Next;
        return control.Choose(result.Sample, result.Laps);
    }

    private List<Victim> OnSwept(SweepScan.Result result)
    {
        if (_sweepFrom is null && result.Tombstones >= ManyTombstones)
        {
            // This exchange raises the watermarks for the next sweep's pass.
            Requests.AntiEntropy.Tell(new AntiEntropyActor.ReapNow(_unswept.Peek()), ActorRefs.NoSender);
            Requests.AntiEntropy.Tell(new AntiEntropyActor.CompareNow(_unswept.Peek()), ActorRefs.NoSender);
        }
        _sweepFrom = result.Next;
        _tombstones += result.Tombstones + result.Expired.Count;
        if (result.Next is null) _unswept.Dequeue();
        if (_unswept.Count == 0) use.Tombstones = _tombstones;
        return [.. result.Expired.DistinctBy(victim => victim.Key)];
    }

    private void Send(Eviction eviction)
    {
        var tag = NextTag();
        var first = new BucketKey(use.Bucket.Name, eviction.Victims[0].Key);
        _sent.Add(tag, eviction);
        var request = new ClientProtocol.RunCommand(
            new RequestId(_session, ++_lastRequest), first, eviction.Encode(), Requests.Timeouts.Request) { Settled = _settled };
        context.Coordinator.Tell(new InternalCommand(request), new TaggedRef(self, tag));
    }

    private void OnEvicted(Eviction eviction, object reply)
    {
        if (reply is not ClientProtocol.CommandDone { Result: RequestResult.Done, Answer: var deleted }
            || deleted.Length != eviction.Victims.Count)
        {
            if (!_hasSucceeded && _sent.Count + _unsent.Count == 0) control.OnFailed();
            return;
        }
        _hasSucceeded = true;
        foreach (var victim in eviction.Victims.Where((victim, i) => deleted.Span[i] == 1 && !victim.IsExpired))
        {
            control.OnEvicted(victim.Bytes);
            Requests.Sizes.OnEvicted();
            Requests.Announcements.Events.OnEvicted(new BucketKey(use.Bucket.Name, victim.Key));
        }
    }

    private long NextTag()
    {
        _waitsUntil = Requests.Alarms.Now + ReplyTimeout;
        return context.Node.Disk.NextLife();
    }
}
