using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// The sizes of the local states that differ in one step of an exchange, as their listing found them. They let the exchange
/// limit its reads by bytes before it loads anything. They are estimates, because a state may have changed since. Immutable.
/// </summary>
internal sealed class ListedSizes
{
    /// <summary>A whole group of smaller states needs little memory, so their sizes count only toward the total.</summary>
    private const int LargeFromBytes = 4 << 10;

    private readonly Dictionary<BucketKey, int> _large = [];
    private readonly long _total;
    private readonly int _largest;

    /// <param name="listed">The local listing.</param>
    /// <param name="differing">The indexes of its entries that differ from the peer's.</param>
    public ListedSizes(LeafKeys listed, IEnumerable<int> differing)
    {
        if (listed.Sizes is not { } sizes)
            return;
        foreach (var index in differing)
        {
            _total += sizes[index];
            _largest = Math.Max(_largest, sizes[index]);
            if (sizes[index] >= LargeFromBytes)
                _large[listed.Entries[index].Key] = sizes[index];
        }
    }

    public static ListedSizes None { get; } = new(new LeafKeys([], Through: null), []);

    /// <summary>Returns the size of a large state, and 0 for any other.</summary>
    public int Of(BucketKey key) => _large.GetValueOrDefault(key);

    /// <summary>Returns the most that one message of these states can hold. A state above the limit is sent alone.</summary>
    public long OfOneMessage(long limit) => Math.Min(_total, Math.Max(limit, _largest));

    /// <summary>Returns the effect that merges the peer's states, with the size of the local ones.</summary>
    public ExchangeEffect.Merge MergeOf(IReadOnlyList<KeyState> states) =>
        new(states) { LoadedBytes = states.Sum(state => (long)Of(state.Key)) };

    /// <summary>Dequeues up to <paramref name="most"/> items whose states fit into the bytes. The first always fits.</summary>
    public List<T> TakeGroup<T>(Queue<T> items, Func<T, BucketKey> keyOf, int most, long bytes)
    {
        var group = new List<T>();
        while (group.Count < most && items.TryPeek(out var item))
        {
            bytes -= Of(keyOf(item));
            if (bytes < 0 && group.Count > 0)
                break;
            group.Add(items.Dequeue());
        }

        return group;
    }
}
