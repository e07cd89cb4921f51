using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Transport;

namespace KvStore.Client;

/// <summary>Operations that list and change buckets, and access to strong buckets.</summary>
public sealed partial class KvClient
{
    /// <summary>
    /// The timeout for a bucket change. It needs a majority of all nodes, so it is longer than that for one key.
    /// </summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Returns the buckets as a node currently knows them. Of the databases db1 to db15, only those that were created are listed.
    /// </summary>
    /// <exception cref="AskTimeoutException">No node replied within <see cref="KvClientOptions.RequestTimeout"/>.</exception>
    public Task<IReadOnlyList<BucketDefinition>> GetBucketsAsync()
    {
        return CallerContext.Without(Asked);

        async Task<IReadOnlyList<BucketDefinition>> Asked() => (await RingOf(ClientActor.AskRing.Instance)).Buckets.Definitions;
    }

    /// <summary>
    /// Creates a bucket. Its keys are placed by hash tag if all nodes support that. N and the policy cannot be changed later.
    /// </summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="policy">The handling of concurrent writes.</param>
    /// <param name="quorum">The replica count and quorums; null uses the default bucket's N with majority quorums.</param>
    /// <param name="defaultTtl">The time to live of values written without an expiry; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    public Task<BucketResult> CreateBucketAsync(BucketName name, BucketPolicy policy = BucketPolicy.Siblings,
        Quorum? quorum = null, TimeSpan? defaultTtl = null, CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => Create(name, placement: null, policy, quorum, defaultTtl, cancellationToken));

    /// <summary>
    /// Like <see cref="CreateBucketAsync"/>, with an explicit placement that determines which keys share a partition.
    /// </summary>
    public Task<BucketResult> CreatePlacedBucketAsync(
        BucketName name, KeyPlacement placement, BucketPolicy policy = BucketPolicy.Siblings, Quorum? quorum = null,
        TimeSpan? defaultTtl = null, CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => Create(name, placement, policy, quorum, defaultTtl, cancellationToken));

    /// <summary>
    /// Changes a bucket's quorum and default time to live. N cannot change, and existing values keep their expiry.
    /// </summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="quorum">The new quorum, with the bucket's current N.</param>
    /// <param name="defaultTtl">The time to live of values written without an expiry; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    public Task<BucketResult> AlterBucketAsync(
        BucketName name, Quorum quorum, TimeSpan? defaultTtl, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Alter(name, quorum, defaultTtl), cancellationToken);

    /// <summary>
    /// Sets a bucket's size limit. It writes back the quorum and time to live that it has read, so do not alter them meanwhile.
    /// </summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="maxBytes">The soft limit on the size of one copy's keys and values; 0 for none.</param>
    /// <param name="whenFull">What happens above the limit.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    /// <exception cref="AskTimeoutException">No node replied with the bucket's settings. Nothing was changed.</exception>
    public Task<BucketResult> LimitBucketAsync(
        BucketName name, long maxBytes, WhenFull whenFull, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(maxBytes);
        return CallerContext.Without(
            () => Alter(name, change => change with { MaxBytes = maxBytes, WhenFull = whenFull }, cancellationToken));
    }

    /// <summary>
    /// Turns a bucket's <see cref="BucketDefinition.SplitBrainProtection"/> on or off. It writes back the quorum and time to live
    /// that it has read, so do not alter them meanwhile.
    /// </summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="enabled">Whether conditional writes, pops and scripts need a majority of the key's primaries.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    /// <exception cref="AskTimeoutException">No node replied with the bucket's settings. Nothing was changed.</exception>
    public Task<BucketResult> SetSplitBrainProtectionAsync(
        BucketName name, bool enabled, CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => Alter(name, change => change with { SplitBrainProtection = enabled }, cancellationToken));

    /// <summary>
    /// Turns a bucket's change feed on or off, or changes its limits. It writes back the quorum and time to live that it has
    /// read, so do not alter them meanwhile.
    /// </summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="retention">How long the nodes keep changes: 1 minute to 366 days. Zero turns the feed off.</param>
    /// <param name="maxBytes">The most that one node keeps; null for the present limit, which is at first 1 GiB.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    /// <exception cref="AskTimeoutException">No node replied with the bucket's settings. Nothing was changed.</exception>
    public Task<BucketResult> SetChangeFeedAsync(
        BucketName name, TimeSpan retention, long? maxBytes = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retention, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNegative(maxBytes ?? 0, nameof(maxBytes));
        return CallerContext.Without(
            () => Alter(name, change => change with { Feed = new FeedEdit(retention, maxBytes) }, cancellationToken));
    }

    /// <summary>Deletes all keys of a bucket at one ring epoch. Later writes are kept.</summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    public Task<BucketResult> EmptyBucketAsync(BucketName name, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Empty(name), cancellationToken);

    /// <summary>Like <see cref="EmptyBucketAsync"/>, and also changes the bucket's placement.</summary>
    public Task<BucketResult> EmptyAndPlaceBucketAsync(
        BucketName name, KeyPlacement placement, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Empty(name) { Placement = placement }, cancellationToken);

    /// <summary>Drops a bucket and all its keys. A bucket later created with the same name starts empty.</summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be made.</param>
    public Task<BucketResult> DropBucketAsync(BucketName name, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Drop(name), cancellationToken);

    /// <summary>Returns a handle to a strong bucket. No request is sent, so a missing bucket is detected only on use.</summary>
    /// <param name="name">The bucket's name.</param>
    public StrongBucket Strong(BucketName name) => new(this, name);

    IStrongBucket IKvClient.Strong(BucketName name) => Strong(name);

    internal Task<StrongResult> Do(BucketName bucket, Key key, StrongOperation command, CancellationToken cancelled) =>
        Do(bucket, key, command, hasRelativeExpiry: false, cancelled);

    internal Task<StrongResult> Do(
        BucketName bucket, Key key, StrongOperation command, bool hasRelativeExpiry, CancellationToken cancelled) =>
        Ask<StrongResult>(
            new StrongCall(NameOf(key, bucket), command, TimeoutOf(null)) { HasRelativeExpiry = hasRelativeExpiry }, cancelled);

    private async Task<BucketResult> Create(
        BucketName name, KeyPlacement? placement, BucketPolicy policy, Quorum? quorum, TimeSpan? defaultTtl,
        CancellationToken cancelled)
    {
        var numbers = quorum
            ?? Quorum.OfMajorities(
                (await GetRingAsync()).Buckets.Find(BucketName.Default)!.Quorum.N, sloppy: policy != BucketPolicy.Strong);
        return await ChangeBucketAsync(
            new BucketChange.Create(name, policy, numbers, defaultTtl) { Placement = placement }, cancelled);
    }

    /// <summary>Alters a setting, and keeps the bucket's quorum and time to live.</summary>
    private async Task<BucketResult> Alter(
        BucketName name, Func<BucketChange.Alter, BucketChange.Alter> edit, CancellationToken cancelled)
    {
        var ring = await RingOf(ClientActor.AskRing.Instance);
        if (ring.Buckets.Find(name) is not { } bucket)
            return Refused($"There is no bucket '{name}'. Nothing was changed. Create it first.");
        return await ChangeBucketAsync(edit(new BucketChange.Alter(name, bucket.Quorum, bucket.DefaultTtl)), cancelled);

        static BucketResult Refused(string problem) => new() { Status = WriteStatus.NotDone, Problem = problem };
    }

    private Task<BucketResult> ChangeBucketAsync(BucketChange change, CancellationToken cancelled) =>
        Ask<BucketResult>(new BucketCall(change, ChangeTimeout), cancelled);
}
