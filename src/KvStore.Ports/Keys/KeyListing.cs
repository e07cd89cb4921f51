using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>
/// Lists a bucket's keys page by page, across all partitions. A key on which the replicas disagree is read, so each key is listed
/// or omitted as a read at that time would decide. The listing is not a snapshot. Thread-safe.
/// </summary>
internal sealed class KeyListing(KeySpaces spaces, Key? pattern = null)
{
    private const int MaxTries = 3;

    /// <summary>The number of partitions that a full scan begins with concurrently. Their pages are in memory together.</summary>
    private const int SideBySide = 4;

    /// <summary>A scan widens up to this while its pages are small and quick, because round trips then limit it.</summary>
    private const int MaxSideBySide = 32;

    private const int SmallPageKeys = 256;

    /// <summary>The page size of a full scan.</summary>
    public const int PageKeys = 16_384;

    /// <summary>The page size of <see cref="Some"/>.</summary>
    private const int SampleKeys = 1024;

    /// <summary>Bounds the time that matching takes on a replica's scanner.</summary>
    private const int MaxSentPatternBytes = 128;

    private static readonly TimeSpan QuickRound = TimeSpan.FromMilliseconds(500);

    /// <summary>A count can wait for a recount or a transaction. A listing then reads all partitions instead.</summary>
    private static readonly TimeSpan CountPatience = TimeSpan.FromMilliseconds(250);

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

    /// <summary>
    /// Returns the partitions that may have keys. Counting is cheap, whereas a scan of an empty partition still reads the keys
    /// that were deleted or have expired, until they are removed.
    /// </summary>
    public async Task<IReadOnlySet<PartitionId>> Occupied(
        BucketName bucket, CancellationToken cancelled, IReadOnlySet<PartitionId>? among = null)
    {
        var all = among ?? spaces.Ring.Partitions;
        try
        {
            var counting = spaces.Counting.Agreed(bucket, cancelled, among);
            var counted = await counting.WaitAsync(CountPatience, spaces.Gateway.Time, cancelled);
            return new SortedSet<PartitionId>(all.Except(counted.Empty));
        }
        catch (TimeoutException)
        {
            return new SortedSet<PartitionId>(all);
        }
    }

    /// <summary>Returns some keys of a random partition. The result is empty only if there are no keys at all.</summary>
    public async Task<Outcome<IReadOnlyList<Key>>> Some(
        BucketName bucket, CancellationToken cancelled, IReadOnlySet<PartitionId>? among = null)
    {
        var ring = spaces.Ring;
        var found = (IReadOnlyList<Key>)[];
        PartitionId[] partitions = [.. among ?? ring.Partitions];
        var random = spaces.Gateway.Runtime.Random;
        random.Shuffle(partitions);
        // Try one partition first. That is enough in a large bucket, where pages are most expensive.
        var problem = await Walk(bucket, partitions.Take(1), keys => (found = keys).Count == 0, cancelled);
        if (problem is null && found.Count == 0)
        {
            var occupied = await Occupied(bucket, cancelled, among);
            var others = partitions.Skip(1).Where(occupied.Contains);
            problem = await Walk(bucket, others, keys => (found = keys).Count == 0, cancelled);
        }
        if (problem is not null) return problem;
        if (found.Count == 0 || !spaces.Bucket(bucket).TryGet(out var rules, out _)) return new(found);
        // That was a first page. Add one from a random position in the partition, or in the slot in case all keys share a tag.
        var width = (ScanPosition.MaxValue + 1) / (ulong)(random.Next(2) == 0 ? ring.PartitionCount : 1 << HashSlot.Bits);
        var from = new ScanPosition(
            ScanPosition.Of(rules.TokenOf(found[^1])).Value / width * width + (ulong)random.NextInt64((long)width));
        return new(
            (await Page(bucket, from, SampleKeys, cancelled)).TryGet(out var page, out _) ? [.. found.Union(page.Keys)] : found);
    }

    /// <summary>Visits the pages from a position on, in order. Returns the problem that ended the scan, or null.</summary>
    /// <param name="scan">The bucket and the pages.</param>
    /// <param name="from">The first position.</param>
    /// <param name="among">The partitions to scan; null for all.</param>
    /// <param name="show">Called with each page's keys and the position after it; returns false to stop the scan.</param>
    public Task<Problem?> EachFrom(
        PageRequests scan, ScanPosition from, IReadOnlySet<PartitionId>? among,
        Func<IReadOnlyList<Key>, ScanPosition?, bool> show)
    {
        if (Within(among, from) is not { } first) return Task.FromResult<Problem?>(null);
        var later = StartsOf(among ?? spaces.Ring.Partitions).Where(start => start > first).Order();
        return Walk(scan, [first, .. later], firstWidth: 1, show);
    }

    private IEnumerable<ScanPosition> StartsOf(IEnumerable<PartitionId> partitions) =>
        partitions.Select(partition => ScanPosition.Of(partition, spaces.Ring.PartitionCount));

    private Task<Problem?> Walk(
        BucketName bucket, IEnumerable<PartitionId> partitions, Func<IReadOnlyList<Key>, bool> show, CancellationToken cancelled)
    {
        var scan = new PageRequests(bucket, PageKeys, Only: null, cancelled);
        return Walk(scan, [.. StartsOf(partitions)], SideBySide, (keys, _) => show(keys));
    }

    /// <summary>Scans from each position to the end of its partition.</summary>
    private async Task<Problem?> Walk(
        PageRequests scan, ScanPosition[] starts, int firstWidth, Func<IReadOnlyList<Key>, ScanPosition?, bool> show)
    {
        var time = spaces.Gateway.Time;
        var width = firstWidth;
        var done = 0;
        while (done < starts.Length)
        {
            var began = time.GetTimestamp();
            var firstPages = await Task.WhenAll(starts.Skip(done).Take(width).Select(PageAt));
            var isCheap = time.GetElapsedTime(began) < QuickRound;
            foreach (var first in firstPages)
            {
                var partition = spaces.Ring.PartitionOf(starts[done++].First);
                if (!first.TryGet(out var page, out var problem)) return problem;
                if (!show(page.Keys, page.Next)) return null;
                isCheap &= page.Keys.Count < SmallPageKeys;
                while (page.Next is { } next && spaces.Ring.PartitionOf(next.First) == partition)
                {
                    isCheap = false;
                    if (!(await PageAt(next)).TryGet(out page, out problem)) return problem;
                    if (!show(page.Keys, page.Next)) return null;
                }
            }
            width = isCheap ? Math.Min(2 * width, MaxSideBySide) : firstWidth;
        }
        return null;

        Task<Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)>> PageAt(ScanPosition from) =>
            Page(scan.Bucket, from, scan.Max, scan.Cancelled, scan.Only);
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

    /// <summary>What all pages of a scan have in common. The fields are the arguments of <see cref="Page"/>.</summary>
    public readonly record struct PageRequests(BucketName Bucket, int Max, ObjectType? Only, CancellationToken Cancelled);
}
