using System.Runtime.InteropServices;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// Builds one page of a scan from unordered keys, keeping those with the lowest tokens. Not thread-safe.
/// <para>Each page costs a read of its partition, and one slot may hold millions of keys. A page therefore covers a full segment
/// (1/32 of a slot), however few keys were requested, so that a crowded slot is read a few dozen times instead of once per ten
/// keys.</para>
/// Invariants: (1) a page never splits a position; (2) it has at most <see cref="MaxBytes"/>, unless a single position is larger.
/// </summary>
/// <param name="from">The current scan position.</param>
/// <param name="pageSize">The requested number of keys.</param>
internal sealed class KeyPageBuilder(ScanPosition from, int pageSize)
{
    public const int MaxBytes = 1 << 20;

    private const int SegmentBits = HashSlot.Bits + 5;

    /// <summary>The priority is the complement of the token, which needs no custom comparer.</summary>
    private readonly PriorityQueue<Key, ulong> _highestFirst = new();
    private Token _lowest = new(ulong.MaxValue);
    private ScanPosition? _next;
    private long _bytes;

    private Token Highest => _highestFirst.TryPeek(out _, out var priority) ? new Token(~priority) : _lowest;

    /// <summary>Whether a key with this token can still be part of the page.</summary>
    public bool Wants(Token token) => ScanPosition.Of(token) is var position && position >= from && !(position >= _next);

    /// <summary>Adds a key for which <see cref="Wants"/> is true.</summary>
    public void Add(Key key, Token token)
    {
        _highestFirst.Enqueue(key, ~token.Value);
        _bytes += key.Length;
        if (token < _lowest)
            _lowest = token;
        while (_highestFirst.Count > pageSize && SegmentOf(Highest) > _lowest)
            TruncateAt(SegmentOf(Highest));
        while (_bytes > MaxBytes && ScanPosition.Of(Highest).First > _lowest)
            TruncateAt(ScanPosition.Of(Highest).First);
    }

    public KeyPage Build()
    {
        var keys = new Key[_highestFirst.Count];
        var tokens = new ulong[_highestFirst.Count];
        var count = 0;
        foreach (var (key, priority) in _highestFirst.UnorderedItems)
        {
            keys[count] = key;
            tokens[count++] = ~priority;
        }
        Array.Sort(tokens, keys);
        return new KeyPage(ImmutableCollectionsMarshal.AsImmutableArray(keys), _next);
    }

    private static Token SegmentOf(Token token) => new(token.Value & ~(ulong.MaxValue >> SegmentBits));

    private void TruncateAt(Token first)
    {
        _next = ScanPosition.Of(first);
        while (Highest >= first)
            _bytes -= _highestFirst.Dequeue().Length;
    }
}
