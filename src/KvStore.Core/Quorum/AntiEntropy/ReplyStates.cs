using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Collects the states of one reply, group by group. Of those that do not fit, it keeps only the keys. Owned by an
/// <see cref="ExchangeResponder"/>.
/// </summary>
internal sealed class ReplyStates(long maxBytes)
{
    private long _bytes;

    public List<KeyState> Fit { get; } = [];

    public List<BucketKey> Rest { get; } = [];

    /// <summary>Adds the smallest states first. The first of a reply always fits, and so does an empty one.</summary>
    public void Add(IEnumerable<KeyState> states)
    {
        foreach (var state in states.OrderBy(StateBatchLimit.SizeOf))
        {
            var size = StateBatchLimit.SizeOf(state);
            if ((_bytes += size) <= maxBytes || size == 0 || Fit.Count == 0) Fit.Add(state);
            else Rest.Add(state.Key);
        }
    }
}
