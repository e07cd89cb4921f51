using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Changes;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>
/// Applies the events of one bucket's change feed to Redis, and waits while Redis is unavailable. Not thread-safe.
/// </summary>
/// <param name="target">The export.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="onSkipped">Is called before a key is left out.</param>
/// <param name="cancelled">Ends any call.</param>
internal sealed class EventWriter(ExportTarget target, BucketDefinition bucket, Action onSkipped, CancellationToken cancelled)
    : IDisposable
{
    private const int DeletedAtOnce = 1024;

    private readonly RedisSource _server = new(target.Server, cancelled);
    private readonly ClusterReader _cluster = new(target.Client, new RetryPolicy(TimeSpan.MaxValue, cancelled), cancelled);
    private readonly WholeValues _pages = new();
    private SurplusKeys? _snapshot;

    /// <summary>Whether a later process could continue here. It would lack what this one remembers of earlier events.</summary>
    public bool IsResumable => _snapshot is null && !_pages.IsWaiting;

    private RedisWriter Redis => field ??= new RedisWriter(_server);

    /// <summary>Returns the events that concern keys of Redis.</summary>
    public async Task<List<FeedItem>> Apply(IReadOnlyList<FeedItem> items)
    {
        List<(SourceKey Key, FeedItem Item)> changes = [];
        var endsSnapshot = false;
        foreach (var item in items.Select(_pages.Take).OfType<FeedItem>())
        {
            if (item.Kind == FeedEventKind.Reset) _snapshot = new SurplusKeys(bucket.Name, target.Rules);
            endsSnapshot |= item.Kind == FeedEventKind.SnapshotDone;
            if (item.Key.IsNone || target.Rules.Mapping.SourceOf(bucket.Name, item.Key) is not { } key) continue;
            _snapshot?.Keep(item.Key);
            changes.Add((key, item));
        }

        var lacking = await Lacking(changes.FindAll(static change => change.Item.Kind == FeedEventKind.Members));
        List<KeyWrite> writes = [];
        foreach (var (key, item) in changes) writes.Add(KeyWrite.Of(key, lacking.Contains(key) ? await ReadWhole(item) : item));
        await Write(writes);
        if (endsSnapshot) await DeleteSurplus();
        return changes.ConvertAll(static change => change.Item);
    }

    public void Dispose() => _server.Dispose();

    private Task<T> Persist<T>(Func<T> work) => target.Persist(this, work, cancelled);

    /// <summary>
    /// Returns the collections that Redis lacks, as one that has expired there before its renewal arrived. The others lose their
    /// expiry until their members are written, so that they cannot expire in between.
    /// </summary>
    private async Task<HashSet<SourceKey>> Lacking(List<(SourceKey Key, FeedItem Item)> changes)
    {
        var types = changes.ToDictionary(static change => change.Key, static change => change.Item.Type.Name());
        var outcomes = await Persist(() => Redis.Run(types.Keys.Select(key => new KeyWrite(key, [new("PERSIST"), new("TYPE")]))));
        return [.. outcomes.Where(outcome => TypeIn(outcome) != types[outcome.Write.Key]).Select(outcome => outcome.Write.Key)];
    }

    private static string? TypeIn(KeyWriteOutcome outcome) => (outcome.Replies[^1] as Reply.Status)?.Word;

    private async Task<FeedItem> ReadWhole(FeedItem part)
    {
        var deleted = new FeedItem(FeedEventKind.Deleted, part.Key);
        try
        {
            var rows = await (await _cluster.Rows(bucket, part.Key)).ToListAsync(cancelled);
            return rows is not [.., var last] ? deleted : new FeedItem(FeedEventKind.Value, part.Key)
            {
                Type = last.Type,
                ExpiresAt = last.ExpiresAt,
                Values = last.Type == ObjectType.Bytes ? [new RestoredValue(last.Value, last.ExpiresAt)] : [],
                Members = [.. rows.SelectMany(static row => row.Members)],
            };
        }
        catch (KeyKeepsChangingException)
        {
            // It has changed since, so the feed reports it again.
            return deleted;
        }
    }

    private async Task Write(IReadOnlyList<KeyWrite> writes)
    {
        var refused = (await Persist(() => Redis.Run(writes))).FindAll(static outcome => outcome.Refusal is not null);
        foreach (var (write, _, refusal) in refused)
        {
            if (!target.Rules.SkipsRefused)
                throw new TransferAbortedException(
                    $"The {write.Key} cannot be written. {refusal} Add --skip-refused to continue without it.");
            onSkipped();
            target.Rules.Remark($"warning: the {write.Key} is left out. {refusal}");
        }

        // An earlier value would pass for the present one.
        await Persist(() => Redis.Run(refused.Select(static outcome => KeyWrite.Deleting(outcome.Write.Key))));
    }

    private async Task DeleteSurplus()
    {
        var surplus = await Persist(() => _snapshot!.In(_server));
        foreach (var keys in surplus.Chunk(DeletedAtOnce)) await Write(Array.ConvertAll(keys, KeyWrite.Deleting));
        if (surplus.Count > 0) target.Rules.Remark($"deleted: {surplus.Count:N0} of Redis's keys, which '{bucket.Name}' lacks");
        _snapshot = null;
    }
}
