using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Transport;

namespace KvStore.Client;

/// <summary>Buckets: which there are, changes of them, and the keys of strong ones.</summary>
public sealed partial class KvClient
{
    /// <summary>A change of a bucket needs a majority of all nodes, which is waited for longer than the owners of one key.</summary>
    private static readonly TimeSpan ChangePatience = TimeSpan.FromSeconds(15);

    /// <summary>The buckets there are, as a node knows them now. Of the databases db1 to db15, only those that were created.</summary>
    /// <exception cref="AskTimeoutException">No node answered within <see cref="KvClientOptions.RequestTimeout"/>.</exception>
    public Task<IReadOnlyList<BucketDefinition>> GetBucketsAsync()
    {
        return CallersContext.Without(Asked);

        async Task<IReadOnlyList<BucketDefinition>> Asked() => (await RingOf(ClientActor.AskRing.Instance)).Buckets.Definitions;
    }

    /// <summary>Creates a bucket, placed by tag once all nodes can do that. N and the policy are fixed from then on.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="policy">What it does with concurrent writes.</param>
    /// <param name="quorum">Copies, and what a request needs; null for majorities of as many copies as the default bucket keeps.</param>
    /// <param name="defaultTtl">How long a value lives that is written without an expiry; null for ever.</param>
    /// <param name="cancellationToken">Ends the wait; the change may be decided all the same.</param>
    public Task<BucketResult> CreateBucketAsync(BucketName name, BucketPolicy policy = BucketPolicy.Siblings, Quorum? quorum = null,
        TimeSpan? defaultTtl = null, CancellationToken cancellationToken = default) =>
        CallersContext.Without(() => Create(name, placement: null, policy, quorum, defaultTtl, cancellationToken));

    /// <summary>As <see cref="CreateBucketAsync"/>, and says which of its keys lie together.</summary>
    public Task<BucketResult> CreatePlacedBucketAsync(BucketName name, KeyPlacement placement, BucketPolicy policy = BucketPolicy.Siblings,
        Quorum? quorum = null, TimeSpan? defaultTtl = null, CancellationToken cancellationToken = default) =>
        CallersContext.Without(() => Create(name, placement, policy, quorum, defaultTtl, cancellationToken));

    /// <summary>Gives a bucket other numbers and another time to live. Its N stays; values written before keep their expiry.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="quorum">What a request needs from now on; N as it is.</param>
    /// <param name="defaultTtl">How long a value lives that is written without an expiry; null for ever.</param>
    /// <param name="cancellationToken">Ends the wait; the change may be decided all the same.</param>
    public Task<BucketResult> AlterBucketAsync(
        BucketName name, Quorum quorum, TimeSpan? defaultTtl, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Alter(name, quorum, defaultTtl), cancellationToken);

    /// <summary>Deletes all keys of a bucket at one epoch of the ring; what is written after that stays.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="cancellationToken">Ends the wait; the change may be decided all the same.</param>
    public Task<BucketResult> EmptyBucketAsync(BucketName name, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Empty(name), cancellationToken);

    /// <summary>As <see cref="EmptyBucketAsync"/>, and gives the bucket another placement from then on.</summary>
    public Task<BucketResult> EmptyAndPlaceBucketAsync(BucketName name, KeyPlacement placement, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Empty(name) { Placement = placement }, cancellationToken);

    /// <summary>Drops a bucket with everything in it. One that is created under the same name later begins with nothing.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="cancellationToken">Ends the wait; the change may be decided all the same.</param>
    public Task<BucketResult> DropBucketAsync(BucketName name, CancellationToken cancellationToken = default) =>
        ChangeBucketAsync(new BucketChange.Drop(name), cancellationToken);

    /// <summary>The keys of a strong bucket. Nothing is asked of the cluster: whether there is one shows when it is used.</summary>
    /// <param name="name">Its name.</param>
    public StrongBucket Strong(BucketName name) => new(this, name);

    internal Task<StrongResult> Do(BucketName bucket, Key key, RegisterCommand command, CancellationToken cancelled)
    {
        var call = new StrongCall(NameOf(key, bucket), command, TimeoutOf(null));
        return command.ExpiresAt == 0 ? Ask<StrongResult>(call, cancelled) : CallersContext.Without(Expiring);

        // A node of an earlier release would keep the value for ever.
        async Task<StrongResult> Expiring() => (await GetRingAsync()).Level >= RingLevel.Commands
            ? await Ask<StrongResult>(call, cancelled)
            : new StrongResult
            {
                Status = StrongStatus.NotDone,
                Problem = "Keys of a strong bucket can expire only after all nodes have been updated. Nothing was changed.",
            };
    }

    private async Task<BucketResult> Create(
        BucketName name, KeyPlacement? placement, BucketPolicy policy, Quorum? quorum, TimeSpan? defaultTtl, CancellationToken cancelled)
    {
        var numbers = quorum ?? Quorum.OfMajorities((await GetRingAsync()).Buckets.Find(BucketName.Default)!.Quorum.N, sloppy: policy != BucketPolicy.Strong);
        return await ChangeBucketAsync(new BucketChange.Create(name, policy, numbers, defaultTtl) { Placement = placement }, cancelled);
    }

    private Task<BucketResult> ChangeBucketAsync(BucketChange change, CancellationToken cancelled) =>
        Ask<BucketResult>(new BucketCall(change, ChangePatience), cancelled);
}
