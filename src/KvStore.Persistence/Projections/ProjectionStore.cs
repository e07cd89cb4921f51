using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Client.Typed;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Projections;

/// <summary>
/// A projection's bucket, with the handler's keys and the position. Thread-safe.
/// <para>Invariants: (1) The handler's keys change only in a transaction that checks and replaces the position. (2) After
/// <see cref="AwaitNewKeys"/>, a listing has all keys that were committed up to that position. (3) A step that has read
/// the position before a rebuild neither stores nor clears a problem after it.</para>
/// </summary>
internal sealed class ProjectionStore(KvClient client, BucketName bucket, KvProjectionOptions options)
{
    private const int MaxProblemLength = 2000;

    private readonly ProjectionPosition _initial = new(options.Tag, options.StartAfter);
    private readonly BucketKeys _keys = new(client, bucket);
    private readonly Bucket<byte[]> _bytes = client.Bucket<byte[]>(bucket.Value);

    public BucketName Bucket => bucket;

    public static bool IsReserved(string key) => key.StartsWith(ProjectionKeys.Prefix, StringComparison.Ordinal);

    public TypedKeys<T> KeysOf<T>(IValueSerializer<T>? serializer) => new(_keys, new() { Serializer = serializer });

    public Task Create(CancellationToken cancelled) => client.EnsureBucketAsync(bucket.Value, BucketPolicy.Strong, cancelled);

    public async Task<T?> Get<T>(string key, IValueSerializer<T>? serializer, CancellationToken cancelled) =>
        await client.FindBucket(bucket, cancelled) is null
            ? default
            : (await KeysOf(serializer).Read(CheckedArguments.KeyOf(key), ReadPurpose.Value, cancelled)).Value;

    public async Task<ProjectionPosition> Position(CancellationToken cancelled) =>
        OrInitial(await Get<ProjectionPosition>(ProjectionKeys.Position, serializer: null, cancelled));

    /// <summary>A commit may not have reached all its partitions. A read waits for that, unlike a listing.</summary>
    public Task AwaitNewKeys(ProjectionPosition position, CancellationToken cancelled) =>
        Task.WhenAll(position.NewKeys.Select(key => _bytes.GetAsync(key, cancelled)));

    public IAsyncEnumerable<string> List(CancellationToken cancelled) =>
        _bytes.ListKeysAsync("", cancelled).Where(key => !IsReserved(key));

    /// <summary>Commits a body's writes with the position that it returns. Returns null after a conflict.</summary>
    public async Task<ProjectionPosition?> Commit(
        ProjectionPosition expected, Func<ProjectionTransaction, Task<ProjectionPosition>> body, CancellationToken cancelled)
    {
        var next = default(ProjectionPosition);
        var transaction = new KvTransaction(_keys, ReadPurpose.Value, cancelled);
        return await transaction.Run(Run) ? next : null;

        async Task Run(IKvTransaction keys)
        {
            if (!expected.IsSameAs(await PositionIn(keys))) return;
            var typed = new ProjectionTransaction(this, keys, cancelled);
            var reached = await body(typed);
            var ring = await client.RequireRing(isFresh: false, cancelled);
            var newKeys = typed.NewKeys.DistinctBy(key => ring.PartitionOf(new BucketKey(bucket, Key.Of(key))));
            next = reached with { NewKeys = [.. newKeys] };
            keys.Put(ProjectionKeys.Position, next);
        }
    }

    public async Task BeginRebuild(CancellationToken cancelled)
    {
        await Create(cancelled);
        await client.Bucket<ProjectionPosition>(bucket.Value)
            .UpdateAsync(ProjectionKeys.Position, at => Cleared(at ?? _initial), cancelled);

        // Otherwise a caller that waits for the rebuild would take the earlier failure for that of the rebuild.
        await Report(problem: null, rebuilds: null, cancelled);

        ProjectionPosition Cleared(ProjectionPosition at) =>
            at with { Tag = options.Tag, Offset = 0, CheckedTo = null, Rebuilds = at.Rebuilds + 1, IsClearing = true };
    }

    public Task<string?> Problem(CancellationToken cancelled) => Get<string>(ProjectionKeys.Problem, serializer: null, cancelled);

    public Task<string?> Defect(CancellationToken cancelled) => Get<string>(ProjectionKeys.Defect, serializer: null, cancelled);

    /// <summary>Stores the last failure, or null after a success, for the application's other processes.</summary>
    /// <param name="problem">The failure.</param>
    /// <param name="rebuilds">The <see cref="ProjectionPosition.Rebuilds"/> of the step, if it has read the position.</param>
    /// <param name="cancelled">Stops waiting.</param>
    public async Task Report(string? problem, int? rebuilds, CancellationToken cancelled)
    {
        problem = problem?[..Math.Min(problem.Length, MaxProblemLength)];
        if (problem == await Problem(cancelled)) return;

        // A conflict means that the position has changed, which outdates the report too.
        await new KvTransaction(_keys, ReadPurpose.Value, cancelled).Run(Store);

        async Task Store(IKvTransaction keys)
        {
            var isOutdated = rebuilds is not null && rebuilds != (await PositionIn(keys)).Rebuilds;
            if (isOutdated) return;
            if (problem is null) keys.Delete(ProjectionKeys.Problem);
            else keys.Put(ProjectionKeys.Problem, problem);
        }
    }

    private async Task<ProjectionPosition> PositionIn(IKvTransaction keys) =>
        OrInitial(await keys.GetAsync<ProjectionPosition>(ProjectionKeys.Position));

    /// <summary>A projection that has only waited for its first event still follows a change of its options.</summary>
    private ProjectionPosition OrInitial(ProjectionPosition? stored)
    {
        if (stored is null) return _initial;
        var hasOtherOptions = stored.Tag != options.Tag || options.StartAfter > 0;
        return stored is { Offset: 0, Rebuilds: 0 } && hasOtherOptions ? _initial : stored;
    }
}
