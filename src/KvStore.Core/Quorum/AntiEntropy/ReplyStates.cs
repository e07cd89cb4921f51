using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Collects the states of one reply, group by group. Of those that do not fit, it keeps only the keys. Owned by an
/// <see cref="ExchangeResponder"/>.
/// </summary>
/// <param name="maxBytes">The limit on the states.</param>
/// <param name="needsOne">Whether the first state fits at any size.</param>
internal sealed class ReplyStates(long maxBytes, bool needsOne)
{
    private int _largeObjects;

    public List<KeyState> Fit { get; } = [];

    public List<BucketKey> Rest { get; } = [];

    /// <summary>The bytes that are left; negative once the limit is exceeded.</summary>
    public long Room { get; private set; } = maxBytes;

    public bool HasRoomFor(long bytes) => bytes <= Room || (needsOne && Fit.Count == 0);

    /// <summary>Adds the smallest states first. An empty one always fits.</summary>
    public void Add(IEnumerable<KeyState> states)
    {
        foreach (var state in states.OrderBy(StateBatchLimit.SizeOf))
        {
            var size = StateBatchLimit.SizeOf(state);
            if (state.Set.Cells.IsLarge) _largeObjects++;
            var fits = HasRoomFor(size) && _largeObjects <= StateBatchLimit.MaxLargeObjects;
            if (size == 0 || fits) Fit.Add(state);
            else Rest.Add(state.Key);
            Room -= size;
        }
    }
}
