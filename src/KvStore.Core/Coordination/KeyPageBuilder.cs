using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// Makes one page of a walk from keys that come in any order: keeps those with the lowest tokens. One owner; not thread-safe.
/// <para>Each page costs a reading of its partition, and one slot may hold millions of keys. So a page takes a whole stretch, a 32nd of a slot, however few
/// keys were asked for: a crowded slot is read through some dozens of times, not once for every ten keys.</para>
/// Invariants: (1) a page ends between two positions, never within one; (2) it has <see cref="MaxBytes"/> at most, save that one position is always whole.
/// </summary>
/// <param name="from">Where the walk stands.</param>
/// <param name="wanted">How many keys were asked for.</param>
public sealed class KeyPageBuilder(ScanPosition from, int wanted)
{
    public const int MaxBytes = 1 << 20;

    private const int StretchBits = HashSlot.Bits + 5;

    private readonly PriorityQueue<Key, Token> _highestFirst = new(Comparer<Token>.Create((a, b) => b.CompareTo(a)));
    private Token _lowest = new(ulong.MaxValue);
    private ScanPosition? _next;
    private long _bytes;

    private Token Highest => _highestFirst.TryPeek(out _, out var token) ? token : _lowest;

    /// <summary>Whether a key there may still get on the page.</summary>
    public bool Wants(Token token) => ScanPosition.Of(token) is var position && position >= from && !(position >= _next);

    /// <summary>A key that it <see cref="Wants"/>.</summary>
    public void Add(Key key, Token token)
    {
        _highestFirst.Enqueue(key, token);
        _bytes += key.Length;
        if (token < _lowest)
            _lowest = token;
        while (_highestFirst.Count > wanted && StretchOf(Highest) > _lowest)
            GiveUpFrom(StretchOf(Highest));
        while (_bytes > MaxBytes && ScanPosition.Of(Highest).First > _lowest)
            GiveUpFrom(ScanPosition.Of(Highest).First);
    }

    public KeyPage Build() => new([.. _highestFirst.UnorderedItems.OrderBy(item => item.Priority).Select(item => item.Element)], _next);

    private static Token StretchOf(Token token) => new(token.Value & ~(ulong.MaxValue >> StretchBits));

    private void GiveUpFrom(Token first)
    {
        _next = ScanPosition.Of(first);
        while (Highest >= first)
            _bytes -= _highestFirst.Dequeue().Length;
    }
}
