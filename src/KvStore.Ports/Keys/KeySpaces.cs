using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Latches;
using KvStore.Ports.Runtime;
using KvStore.Ports.Transactions;
using KvStore.Transport.Loop;

namespace KvStore.Ports.Keys;

/// <summary>Selects the key space for a bucket's policy, according to the current ring. Thread-safe.</summary>
internal sealed class KeySpaces(KeyValueGateway gateway, BucketChanges changes, Func<Ring> ring, ListenerMetrics metrics)
{
    private readonly EventualKeys _siblings = new(gateway, ConflictPolicy.Siblings, metrics);
    private readonly EventualKeys _lastWriter = new(gateway, ConflictPolicy.LastWriterWins, metrics);
    private readonly StrongKeys _strong = new(gateway);
    private DefaultSpace? _default;
    private MultiKeyRunner? _together;

    public KeyValueGateway Gateway => gateway;

    /// <summary>Access to siblings, contexts and versions, for APIs that expose them.</summary>
    internal VersionedKeys Versions { get; } = new(gateway);

    /// <summary>Runs commands atomically on several keys.</summary>
    internal MultiKeyRunner Together => _together ?? LazyInitializer.EnsureInitialized(ref _together, NewRunner);

    internal SequenceRunner Sequences { get; } = new(gateway, ring);

    internal KeyUpdates Updates { get; } = new(gateway, ring);

    internal KeyCounting Counting { get; } = new(gateway.Coordinator, ring, gateway.Time);

    public BucketChanges Changes => changes;

    public Ring Ring => ring();

    /// <summary>Returns the key spaces of a running node. A null queue selects the thread pool.</summary>
    public static KeySpaces For(KvNode node, ListenerMetrics metrics, IWorkQueue? queue, ListenerRuntime runtime) =>
        Create(node, metrics, queue, runtime, latches: null);

    /// <summary>Like <see cref="For"/>, for the Redis port, which takes the latches of its commands itself.</summary>
    public static KeySpaces ForRedis(KvNode node, ListenerMetrics metrics, IWorkQueue? queue, ListenerRuntime runtime) =>
        Create(node, metrics, queue, runtime, node.Latches);

    private static KeySpaces Create(
        KvNode node, ListenerMetrics metrics, IWorkQueue? queue, ListenerRuntime runtime, NodeLatches? latches) => new(
        new KeyValueGateway(node.Coordinators.Address, node.Settings, queue, runtime)
        {
            Clock = NodeClock.Get(node.Disk.ActorSystem),
            CachedStampOf = (key, copies) =>
                CachedStamps.Of(node.Disk, node.Settings.Id, key, node.Ring.PreferenceList(key, copies)),
            IsDiskFull = () => node.Disk.IsFull,
            LeaderGate = node.LeaderGate,
            FirstReplyLimit = () => node.RequestMemory.FirstReplyBytes,
            Admission = node.Admission,
            PubSub = node.PubSub,
            Requests = node.Requests.Ports,
            Announcements = node.Announcements,
            Sizes = node.Sizes,
            Writes = node.Writes,
            Latches = latches,
            PausesOf = node.PausesOf,
            Uptime = () => node.Disk.ActorSystem.Scheduler.MonotonicClock,
        },
        new BucketChanges(node.RingOwner, runtime.Time), () => node.Ring, metrics);

    /// <summary>Returns the bucket, or a problem if it does not exist.</summary>
    public Outcome<BucketDefinition> Bucket(BucketName name) =>
        ring().Buckets.Find(name) is { } bucket
            ? bucket
            : Problem.Wrong(
                $"there is no bucket '{name}'. Nothing was done. Create it (kv bucket create {name}), or use another.");

    public Outcome<IKeySpace> Of(BucketName name)
    {
        if (name != BucketName.Default)
            return Bucket(name).TryGet(out var bucket, out var problem) ? new Outcome<IKeySpace>(SpaceOf(bucket)) : problem;
        var buckets = ring().Buckets;
        var known = _default;
        if (known is null || known.Buckets != buckets) _default = known = new DefaultSpace(buckets, SpaceOf(buckets.Find(name)!));
        return new Outcome<IKeySpace>(known.Space);
    }

    private MultiKeyRunner NewRunner() => new(gateway, ring, new KeyListing(this));

    private IKeySpace SpaceOf(BucketDefinition bucket) => bucket.Policy switch
    {
        BucketPolicy.Strong => _strong,
        BucketPolicy.LastWriterWins => _lastWriter,
        _ => _siblings,
    };

    /// <summary>The default bucket's key space under one catalogue, which saves most requests a lookup.</summary>
    private sealed record DefaultSpace(BucketCatalogue Buckets, IKeySpace Space);
}
