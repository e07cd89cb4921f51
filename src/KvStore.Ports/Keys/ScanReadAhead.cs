using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Keys;

/// <summary>
/// Serves the small pages of SCAN from large pages of the replicas. A program may pass a whole page to one command, so pages must
/// not grow, but each request to the replicas may read a partition. The read-ahead grows only while a scan keeps returning to
/// this node. One for each listener; thread-safe.
/// <para>Invariants: (1) a cursor is an ordinary position, so nothing is lost with the kept keys; (2) keys are kept under a
/// random position in a wide gap between two keys, so a scan does not get what was read before it began; (3) at most
/// <see cref="MaxScans"/> scans and <see cref="MaxBytes"/> are kept.</para>
/// </summary>
internal sealed class ScanReadAhead(ListenerRuntime runtime)
{
    private const int MaxScans = 32, MaxBytes = 4 << 20, KeyOverhead = 48, Growth = 4;

    /// <summary>A page that is cut from a larger one has at most this many keys, unless more were requested.</summary>
    private const int MaxCutKeys = 256;

    private const ulong MinGap = 1UL << 18;
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly List<Rest> _kept = [];

    /// <summary>Asks the replicas for about this many keys from the scan's position on, in the order of their tokens.</summary>
    public delegate Task<Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)>> Fetch(int keys);

    public async ValueTask<Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)>> Page(
        Query query, ScanPosition from, Fetch fetch)
    {
        var rest = Take(query, from);
        if (rest is not { Keys.Count: > 0 })
        {
            var asked = Math.Max(query.Count, Math.Min(Growth * (rest?.Asked ?? 0), KeyListing.PageKeys));
            if (!(await fetch(asked)).TryGet(out var page, out var problem)) return problem;
            // The first page shows the size that the replicas choose for this request.
            var size = rest?.PageKeys ?? Math.Min(page.Keys.Count, MaxCutKeys);
            rest = new Rest(query, from, page.Keys.ToArray(), page.Next, Math.Max(asked, page.Keys.Count), size)
            {
                ReadAt = runtime.Time.GetTimestamp(), Bytes = page.Keys.Sum(key => KeyOverhead + key.Length),
            };
        }
        var (taken, next, isUnique) = Cut(rest, Math.Max(query.Count, rest.PageKeys));
        if (next is { } cursor)
            Keep(isUnique
                ? rest with { From = cursor, Keys = rest.Keys[taken..] }
                : rest with { From = cursor, Keys = ArraySegment<Key>.Empty, Bytes = 0 });
        return ((IReadOnlyList<Key>)rest.Keys[..taken], next);
    }

    /// <summary>Returns the size of the next page, the position after it, and whether no other scan has it.</summary>
    private (int Keys, ScanPosition? Next, bool IsUnique) Cut(Rest rest, int wanted)
    {
        for (var i = wanted; i < rest.Keys.Count; i++)
        {
            var next = PositionOf(i);
            var gap = next - PositionOf(i - 1);
            if (gap >= MinGap) return (i, new ScanPosition(next - (ulong)runtime.Random.NextInt64((long)gap)), true);
            // Millions of keys in one slot leave no wide gaps.
            if (gap > 0 && i >= wanted + MaxCutKeys) return (i, new ScanPosition(next), false);
        }
        return (rest.Keys.Count, rest.Next, false);

        ulong PositionOf(int index) => ScanPosition.Of(rest.Query.Bucket.TokenOf(rest.Keys[index])).Value;
    }

    private Rest? Take(Query query, ScanPosition from)
    {
        var now = runtime.Time.GetTimestamp();
        lock (_gate)
        {
            _kept.RemoveAll(old => runtime.Time.GetElapsedTime(old.ReadAt, now) > KeptFor);
            var index = _kept.FindIndex(other => other.From == from && other.Query == query);
            if (index < 0) return null;
            var rest = _kept[index];
            _kept.RemoveAt(index);
            return rest;
        }
    }

    private void Keep(Rest rest)
    {
        lock (_gate)
        {
            _kept.Add(rest);
            while (_kept.Count > MaxScans || _kept.Sum(other => other.Bytes) > MaxBytes) _kept.RemoveAt(0);
        }
    }

    /// <summary>What a scan asks of the replicas. An emptied bucket has another definition.</summary>
    public sealed record Query(BucketDefinition Bucket, Key? Pattern, ObjectType? Only, int Count);

    /// <summary>The keys from a cursor up to the replicas' next position, and the sizes that the scan has reached.</summary>
    private sealed record Rest(
        Query Query, ScanPosition From, ArraySegment<Key> Keys, ScanPosition? Next, int Asked, int PageKeys)
    {
        public long ReadAt { get; init; }

        public int Bytes { get; init; }
    }
}
