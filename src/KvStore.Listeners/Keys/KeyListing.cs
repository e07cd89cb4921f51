using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Listeners.Keys;

/// <summary>
/// Lists a bucket's keys page by page, across all partitions. A key on which the replicas disagree is read, so each key is listed
/// or omitted as a read at that time would decide. The listing is not a snapshot. Thread-safe.
/// </summary>
internal sealed class KeyListing(KeySpaces spaces, Key? pattern = null)
{
    private const int MaxTries = 3;

    /// <summary>
    /// The number of partitions that <see cref="Walk"/> scans concurrently. Their pages are in memory together.
    /// </summary>
    private const int SideBySide = 4;

    /// <summary>The page size of a full scan.</summary>
    public const int PageKeys = 16_384;

    /// <summary>The page size of <see cref="Some"/>.</summary>
    private const int SampleKeys = 1024;

    /// <summary>Bounds the time that matching takes on a replica's scanner.</summary>
    private const int MaxSentPatternBytes = 128;

    /// <summary>Returns a listing whose replicas may leave out the keys that do not match. The caller still filters.</summary>
    public KeyListing Preferring(ReadOnlyMemory<byte>? glob) =>
        glob is { Length: > 0 and <= MaxSentPatternBytes } sent ? new KeyListing(spaces, Key.Create(sent.ToArray())) : this;

    /// <summary>
    /// Returns about <paramref name="max"/> keys, possibly more, and the next position, which is null at the end.
    /// </summary>
    public async Task<Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)>> Page(
        BucketName bucket, ScanPosition from, int max, CancellationToken cancelled, ObjectType? only = null)
    {
        if (!spaces.Of(bucket).TryGet(out var space, out var problem)) return problem;
        if (!(await Ask(bucket, from, max, only, cancelled)).TryGet(out var listed, out problem)) return problem;
        var keys = new List<Key>(listed.Keys.Length);
        foreach (var entry in listed.Keys)
        {
            if (!entry.IsAgreed)
            {
                if (!(await space.Read(new BucketKey(bucket, entry.Key), cancelled)).TryGet(out var held, out problem))
                    return problem;
                if (!held.Exists || (only ?? held.Type) != held.Type) continue;
            }
            keys.Add(entry.Key);
        }
        return (keys, listed.Next);
    }

    /// <summary>Like <see cref="Page"/>, for a client that continues with the next position.</summary>
    public async ValueTask<Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)>> ScanPage(
        ScanReadAhead ahead, BucketName bucket, ScanPosition from, int max, ObjectType? only, CancellationToken cancelled)
    {
        if (!spaces.Bucket(bucket).TryGet(out var rules, out _)) return await Page(bucket, from, max, cancelled, only);
        return await ahead.Page(new(rules, pattern, only, max), from, keys => Page(bucket, from, keys, cancelled, only));
    }

    /// <summary>Returns the next position within the given partitions (null for all), or null at the end.</summary>
    public ScanPosition? Within(IReadOnlySet<PartitionId>? among, ScanPosition? next)
    {
        if (among is null || next is not { } from) return next;
        var ring = spaces.Ring;
        return among.Contains(ring.PartitionOf(from.First))
            ? from
            : among.Select(partition => (ScanPosition?)ScanPosition.Of(partition, ring.PartitionCount))
                .Where(start => start > from).Min();
    }

    /// <summary>
    /// Visits every page of the bucket, in no order. Returns the problem that ended the scan, or null if there was none.
    /// </summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="show">Called with one page at a time; returns false to stop the scan.</param>
    /// <param name="cancelled">Signals that the client has disconnected.</param>
    /// <param name="among">The partitions to scan; null for all.</param>
    public Task<Problem?> Each(
        BucketName bucket, Func<IReadOnlyList<Key>, bool> show, CancellationToken cancelled,
        IReadOnlySet<PartitionId>? among = null) => Walk(bucket, among ?? spaces.Ring.Partitions, show, cancelled);

    /// <summary>
    /// Counts the keys that <see cref="Each"/> would visit. Scans only partitions whose primaries disagree on the count.
    /// </summary>
    public async Task<Outcome<long>> Count(
        BucketName bucket, CancellationToken cancelled, IReadOnlySet<PartitionId>? among = null)
    {
        var agreed = await spaces.Counting.Agreed(bucket, cancelled, among);
        var count = agreed.Sum.Keys;
        var problem = await Walk(bucket, agreed.Open.Where(partition => among?.Contains(partition) != false), keys =>
        {
            count += keys.Count;
            return true;
        }, cancelled);
        return problem is null ? count : problem;
    }

    /// <summary>Returns some keys of a random partition. The result is empty only if there are no keys at all.</summary>
    public async Task<Outcome<IReadOnlyList<Key>>> Some(
        BucketName bucket, CancellationToken cancelled, IReadOnlySet<PartitionId>? among = null)
    {
        var (ring, found) = (spaces.Ring, (IReadOnlyList<Key>)[]);
        PartitionId[] partitions = [.. among ?? ring.Partitions];
        var random = spaces.Gateway.Runtime.Random;
        random.Shuffle(partitions);
        // Try one partition first. That is enough in a large bucket, where pages are most expensive.
        var problem = await Walk(bucket, partitions.Take(1), keys => (found = keys).Count == 0, cancelled);
        if (problem is null && found.Count == 0)
            problem = await Walk(bucket, partitions.Skip(1), keys => (found = keys).Count == 0, cancelled);
        if (problem is not null) return problem;
        if (found.Count == 0 || !spaces.Bucket(bucket).TryGet(out var rules, out _)) return new(found);
        // That was a first page. Add one from a random position in the partition, or in the slot in case all keys share a tag.
        var width = (ScanPosition.MaxValue + 1) / (ulong)(random.Next(2) == 0 ? ring.PartitionCount : 1 << HashSlot.Bits);
        var from = new ScanPosition(
            ScanPosition.Of(rules.TokenOf(found[^1])).Value / width * width + (ulong)random.NextInt64((long)width));
        return new(
            (await Page(bucket, from, SampleKeys, cancelled)).TryGet(out var page, out _) ? [.. found.Union(page.Keys)] : found);
    }

    private async Task<Problem?> Walk(
        BucketName bucket, IEnumerable<PartitionId> partitions, Func<IReadOnlyList<Key>, bool> show, CancellationToken cancelled)
    {
        var count = spaces.Ring.PartitionCount;
        foreach (var some in partitions.Chunk(SideBySide))
        {
            var walks = await Task.WhenAll(
                some.Select(partition => Page(bucket, ScanPosition.Of(partition, count), PageKeys, cancelled)));
            for (var i = 0; i < walks.Length; i++)
            {
                if (!walks[i].TryGet(out var page, out var problem)) return problem;
                if (!show(page.Keys)) return null;
                // Scan the rest of a large partition, up to the start of the next one.
                while (page.Next is { } next && spaces.Ring.PartitionOf(next.First) == some[i])
                {
                    if (!(await Page(bucket, next, PageKeys, cancelled)).TryGet(out page, out problem)) return problem;
                    if (!show(page.Keys)) return null;
                }
            }
        }
        return null;
    }

    /// <summary>Requests one page, with retries in case the ring has just changed.</summary>
    private async Task<Outcome<ListOutcome>> Ask(
        BucketName bucket, ScanPosition from, int max, ObjectType? only, CancellationToken cancelled)
    {
        for (var i = 1; ; i++)
        {
            var request = spaces.Gateway.List(bucket, from, max) with { Only = only, Pattern = pattern };
            var answer = await spaces.Gateway.Ask(request, cancelled);
            if (answer is ClientProtocol.KeysListed { Outcome: { Result: GetResult.Done } done }) return done;
            if (i == MaxTries || answer is null) return Problems.OfListing(answer);
        }
    }
}
