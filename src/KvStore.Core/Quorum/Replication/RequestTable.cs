using System.Numerics;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Holds the <see cref="RecentRequests"/> of all replicas of a shard, and evicts the oldest first. A limit for each partition
/// would be either too low for a busy one or too high for all together. Thread-safe, because of the shard's workers.
/// <para>Entries are numbered, and lie in a ring buffer. Each hash chain leads from newer to older entries, and ends at the first
/// number that has been evicted, so an eviction needs no lookup. The buffer has chunks, which are allocated as it fills and
/// released as they expire.</para>
/// </summary>
/// <param name="maxBytes">The limit on its memory.</param>
internal sealed class RequestTable(long maxBytes)
{
    /// <summary>A bound on the memory of one request, with its share of the chains.</summary>
    public const int EntryBytes = 128;

    public static readonly TimeSpan KeepFor = TimeSpan.FromMinutes(10);

    private const long NoOwner = 0;

    /// <summary>A chunk is small, because most tables of a quiet node have only one.</summary>
    private const int ChunkBits = 8, ChunkSize = 1 << ChunkBits;

    private readonly int _capacity = (int)Math.Max(1, maxBytes / EntryBytes);
    private readonly ulong _seed = (ulong)ProcessHash.Seed;
    private readonly Lock _gate = new();

    /// <summary>The length is a power of two.</summary>
    private Entry[]?[] _chunks = new Entry[]?[2];
    private Entry[]? _spareChunk;

    /// <summary>The number of each chain's newest entry.</summary>
    private long[] _chains = new long[2];

    private long _oldest = 1;
    private long _next = 1;
    private long _owners;
    private TimeSpan _evictedUpTo = -KeepFor;

    /// <summary>The time at which the last evicted entry was added. Later entries are all present.</summary>
    public TimeSpan EvictedUpTo
    {
        get { lock (_gate) return _evictedUpTo; }
    }

    /// <summary>Returns an id that has no requests.</summary>
    public long NewOwner() => Interlocked.Increment(ref _owners);

    public bool TryFind(long owner, RequestId request, out Dot dot)
    {
        lock (_gate)
        {
            var number = Find(ChainOf(request), owner, request);
            dot = number == 0 ? default : At(number).Dot;
            return number != 0;
        }
    }

    public void Remove(long owner, RequestId request)
    {
        lock (_gate)
        {
            var number = Find(ChainOf(request), owner, request);
            if (number != 0) At(number).Owner = NoOwner;
        }
    }

    public void Add(long owner, RequestId request, Dot dot, TimeSpan now)
    {
        lock (_gate) Insert(owner, request, dot, now);
    }

    /// <summary>Adds the requests of all versions in these states.</summary>
    public void Add(long owner, ReadOnlySpan<SiblingSet> states, TimeSpan now)
    {
        lock (_gate)
        {
            foreach (var state in states)
            {
                foreach (var sibling in state.Siblings)
                {
                    if (sibling.Request.IsOfClient) Insert(owner, sibling.Request, sibling.Dot, now);
                }
            }
        }
    }

    private void Insert(long owner, RequestId request, Dot dot, TimeSpan now)
    {
        while (_oldest < _next && now.Ticks - At(_oldest).AddedAt.Ticks > KeepFor.Ticks) EvictOldest();
        if (2 * (_next - _oldest) > _chains.Length) Grow();
        ref var chain = ref ChainOf(request);
        if (Find(chain, owner, request) != 0) return;
        if (_next - _oldest == _capacity) EvictOldest();
        if (ChunkOf(_next) is null)
        {
            ChunkOf(_next) = _spareChunk ?? new Entry[ChunkSize];
            _spareChunk = null;
        }
        At(_next) = new Entry(owner, request, dot, now, chain);
        chain = _next++;
    }

    /// <summary>Returns the number of a request's entry; 0 if it has none.</summary>
    private long Find(long number, long owner, RequestId request)
    {
        while (number >= _oldest)
        {
            ref var entry = ref At(number);
            if (entry.Owner == owner && entry.Request == request) return number;
            number = entry.Older;
        }

        return 0;
    }

    private void EvictOldest()
    {
        _evictedUpTo = At(_oldest).AddedAt;
        ref var chunk = ref ChunkOf(_oldest++);
        if (_oldest % ChunkSize == 0)
        {
            _spareChunk = chunk;
            chunk = null;
        }
    }

    /// <summary>Doubles the chains, and makes room for the chunks of as many entries as they serve. No entry moves.</summary>
    private void Grow()
    {
        var outgrown = _chunks;
        var size = (int)Math.Min(2L * _capacity, 2L * _chains.Length);
        var chunks = BitOperations.RoundUpToPowerOf2((uint)(size / 2 / ChunkSize + 2));
        _chains = new long[size];
        _chunks = new Entry[]?[chunks];
        for (var number = _oldest; number < _next; number++)
        {
            ChunkOf(number) ??= outgrown[(number >> ChunkBits) & (outgrown.Length - 1)];
            ref var entry = ref At(number);
            ref var chain = ref ChainOf(entry.Request);
            entry.Older = chain;
            chain = number;
        }
    }

    private ref Entry[]? ChunkOf(long number) => ref _chunks[(number >> ChunkBits) & (_chunks.Length - 1)];

    private ref Entry At(long number) => ref _chunks[(number >> ChunkBits) & (_chunks.Length - 1)]![number & (ChunkSize - 1)];

    /// <summary>Consecutive requests of a session get adjacent chains, which saves cache misses.</summary>
    private ref long ChainOf(RequestId request)
    {
        var run = request.Sequence / 64;
        var offset = request.Sequence % 64;
        var hash = Mix64.Fold(Mix64.Fold(_seed, request.Session), run);
        return ref _chains[(uint)(hash + offset) % (uint)_chains.Length];
    }

    private record struct Entry(long Owner, RequestId Request, Dot Dot, TimeSpan AddedAt, long Older);
}
