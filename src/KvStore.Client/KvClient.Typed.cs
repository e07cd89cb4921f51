using System.Collections.Concurrent;
using System.Text.Json;
using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Client.Locking;
using KvStore.Client.Requests;
using KvStore.Client.Tables;
using KvStore.Client.Typed;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transport;
using KvStore.Wire;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <summary>Typed buckets and locks, whose failures are exceptions.</summary>
public sealed partial class KvClient : IKvClient
{
    private static readonly TimeSpan LockPollInterval = TimeSpan.FromMilliseconds(100);

    private long _randomCount;

    internal LockTaker Locks { get; }

    /// <summary>The keys of the tables that this client has used, by the tables' names.</summary>
    internal ConcurrentDictionary<string, KnownTable> KnownTables { get; } = [];

    /// <inheritdoc/>
    public ITable<T> Table<T>(string name, JsonSerializerOptions? options = null)
        where T : class
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new TypedTable<T>(new TableRequests(this, name), options ?? JsonSerializerOptions.Default);
    }

    /// <inheritdoc cref="IKvClient.Bucket"/>
    public Bucket<T> Bucket<T>(string name = "default", BucketOptions<T>? options = null) =>
        new(this, BucketOf(name), options ?? BucketOptions<T>.Default);

    IBucket<T> IKvClient.Bucket<T>(string name, BucketOptions<T>? options) => Bucket(name, options);

    /// <inheritdoc/>
    public Task EnsureBucketAsync(
        string name, BucketPolicy policy = BucketPolicy.Siblings, CancellationToken cancellationToken = default)
    {
        var bucket = BucketOf(name);
        return CallerContext.Without(async () =>
        {
            // The known ring may still list a bucket that has been dropped.
            await RequireRing(isFresh: true, cancellationToken);
            await EnsureBucket(bucket, policy, cancellationToken);
        });
    }

    /// <inheritdoc/>
    public Task EnsureStrongBucketAsync(string name, CancellationToken cancellationToken = default) =>
        EnsureBucketAsync(name, BucketPolicy.Strong, cancellationToken);

    /// <inheritdoc/>
    public Task TransactAsync(string bucket, Func<IKvTransaction, Task> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        var keys = new BucketKeys(this, BucketOf(bucket));
        var conflictTimeout = BucketOptions<byte[]>.Default.ConflictTimeout;
        return CallerContext.Without(() => KvTransaction.Repeat(keys, body, conflictTimeout, cancellationToken));
    }

    /// <inheritdoc/>
    public Task<KvReply> ExecuteAsync(string bucket, string command, params KvValue[] arguments) =>
        ExecuteAsync(bucket, command, arguments, CancellationToken.None);

    /// <inheritdoc/>
    public Task<KvReply> ExecuteAsync(
        string bucket, string command, IEnumerable<KvValue> arguments, CancellationToken cancellationToken)
    {
        var keys = new BucketKeys(this, BucketOf(bucket));
        var parsed = RedisCommand.Parse(command, arguments);
        return CallerContext.Without(async () => KvReply.Of(await keys.Execute(parsed, cancellationToken)));
    }

    /// <inheritdoc/>
    public Task<IKvLock> AcquireLockAsync(
        string name, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        TryAcquireLockAsync(name, Timeout.InfiniteTimeSpan, options, cancellationToken)!;

    /// <inheritdoc/>
    public Task<IKvLock?> TryAcquireLockAsync(
        string name, TimeSpan wait = default, LockOptions? options = null, CancellationToken cancellationToken = default)
    {
        var bucket = (options ??= new LockOptions()).Bucket;
        var duration = options.Duration;
        if (duration < TimeSpan.FromSeconds(1) || duration > TimeSpan.FromDays(1))
            throw new ArgumentException("A lock's Duration must be 1 second to 1 day. Nothing was sent.", nameof(options));
        var owner = $"{Environment.MachineName}/{Environment.ProcessId}/{NextRandom():x16}";
        var terms = new LockTerms(NameOf(KeyOf(name), BucketOf(bucket, nameof(options))), owner, duration, duration / 5);
        return CallerContext.Without(async () =>
        {
            for (var began = Now; ; await Pause(LockPollInterval, cancellationToken))
            {
                if (await Locks.TryTake(terms, Now + _options.RequestTimeout, cancellationToken) is { } held) return held;
                if (wait != Timeout.InfiniteTimeSpan && Now - began >= wait) return (IKvLock?)null;
            }
        });
    }

    /// <summary>Returns a number that differs for each call and each client.</summary>
    internal ulong NextRandom() => Mix64.Fold(_seed, (ulong)Interlocked.Increment(ref _randomCount));

    /// <summary>Waits for a random time around the given one, so that competing clients do not retry in step.</summary>
    internal Task Pause(TimeSpan around, CancellationToken cancelled) =>
        Delay(around * (0.5 + NextRandom() % 1024 / 1024.0), cancelled);

    /// <summary>Waits on the actor system's scheduler.</summary>
    /// <exception cref="ObjectDisposedException">The client has ended.</exception>
    internal async Task Delay(TimeSpan time, CancellationToken cancelled)
    {
        var elapsed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        ICancelable timer;
        try
        {
            timer = _system.Scheduler.Advanced.ScheduleOnceCancelable(time, () => elapsed.TrySetResult(true));
        }
        catch (SchedulerException)
        {
            throw new ObjectDisposedException(nameof(KvClient));
        }
        using var canceling = cancelled.Register(() => elapsed.TrySetCanceled(cancelled));
        try
        {
            await Await(elapsed.Task);
        }
        finally
        {
            timer.Cancel();
        }
    }

    /// <summary>Returns the known ring, or one that a node has just sent.</summary>
    /// <exception cref="KvException">No node answered.</exception>
    internal async Task<Ring> RequireRing(bool isFresh, CancellationToken cancelled)
    {
        if (!isFresh && _ring.Value is { } known) return known;
        try
        {
            object question = isFresh ? ClientActor.AskRing.Instance : ClientActor.AwaitRing.Instance;
            return (await Ask<ClientActor.RingKnown>(question, _options.RequestTimeout, cancelled)).Ring;
        }
        catch (AskTimeoutException problem)
        {
            throw new KvException(ConnectionProblem ?? "No node answered in time. Nothing was changed. Try again.", problem);
        }
    }

    /// <summary>Returns a bucket's definition, or null if a node has just confirmed that there is none.</summary>
    internal async Task<BucketDefinition?> FindBucket(BucketName name, CancellationToken cancelled) =>
        (await RequireRing(isFresh: false, cancelled)).Buckets.Find(name)
        ?? (await RequireRing(isFresh: true, cancelled)).Buckets.Find(name);

    /// <summary>A creation is refused while another change of the ring is being decided, so it is repeated.</summary>
    internal async Task EnsureBucket(BucketName name, BucketPolicy policy, CancellationToken cancelled)
    {
        var deadline = Now + ChangeTimeout;
        var result = default(BucketResult);
        BucketDefinition? bucket;
        while ((bucket = await FindBucket(name, cancelled)) is null)
        {
            if (result is not null)
            {
                if (DenialText.IsDenial(result.Problem)) throw ResultExtensions.Failure(result.Status, result.Problem);
                if (Now >= deadline || name.IsReserved)
                    throw ResultExtensions.Failure(result.Status, $"Bucket '{name}' could not be created. {result.Problem}");
                await Pause(TimeSpan.FromMilliseconds(200), cancelled);
            }
            result = await Create(name, placement: null, policy, quorum: null, defaultTtl: null, cancelled);
        }
        if (bucket.Policy != policy)
            throw ResultExtensions.Failure(
                WriteStatus.Mismatch,
                $"Bucket '{name}' exists with the policy {bucket.Policy}, not {policy}. Nothing was changed. "
                + $"Pass BucketPolicy.{bucket.Policy} to use it, or choose another name.");
    }
}
