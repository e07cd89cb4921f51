using System.Runtime.InteropServices;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// Interests with their holders. Finding those of a key takes one lookup, and two for each distinct length of the prefixes. One
/// owner; not thread-safe.
/// </summary>
internal sealed class InterestIndex<THolder>
    where THolder : class
{
    private readonly Dictionary<Interest, THolder[]> _holders = [];
    private readonly Dictionary<int, int> _prefixesByLength = [];

    public int Count => _holders.Count;

    public IEnumerable<Interest> Interests => _holders.Keys;

    public IEnumerable<THolder> Holders => _holders.Values.SelectMany(holders => holders).Distinct();

    public bool Contains(Interest interest) => _holders.ContainsKey(interest);

    public IReadOnlyList<THolder> HoldersOf(Interest interest) => _holders.GetValueOrDefault(interest) ?? [];

    /// <summary>Returns true if the interest had no holder before.</summary>
    public bool Add(Interest interest, THolder holder)
    {
        ref var holders = ref CollectionsMarshal.GetValueRefOrAddDefault(_holders, interest, out var exists);
        if (!exists) holders = [holder];
        else if (Array.IndexOf(holders!, holder) < 0) holders = [.. holders!, holder];
        if (!exists) CountPrefix(interest, 1);
        return !exists;
    }

    /// <summary>Returns true if the interest has lost its last holder.</summary>
    public bool Remove(Interest interest, THolder holder)
    {
        if (!_holders.TryGetValue(interest, out var holders) || Array.IndexOf(holders, holder) < 0) return false;
        if (holders.Length > 1) _holders[interest] = Array.FindAll(holders, other => other != holder);
        else if (_holders.Remove(interest)) CountPrefix(interest, -1);
        return holders.Length == 1;
    }

    /// <summary>Removes all interests of a holder, and returns those that have lost their last one.</summary>
    public List<Interest> RemoveAll(THolder holder) => [.. _holders.Keys.ToList().Where(interest => Remove(interest, holder))];

    /// <summary>Replaces the content of a list with the interests that select a key.</summary>
    public void Find(BucketKey key, List<(Interest Interest, THolder Holder)> found)
    {
        found.Clear();
        Collect(Interest.In(key), found);
        foreach (var length in _prefixesByLength.Keys)
        {
            if (length > key.Key.Length) continue;
            Collect(Interest.InPrefix(key.Bucket, key.Key.Memory[..length]), found);
            if (!key.Bucket.IsReserved) Collect(Interest.InPrefix(Interest.AnyBucket, key.Key.Memory[..length]), found);
        }
    }

    private void Collect(Interest interest, List<(Interest, THolder)> found)
    {
        if (!_holders.TryGetValue(interest, out var holders)) return;
        foreach (var holder in holders) found.Add((interest, holder));
    }

    private void CountPrefix(Interest interest, int change)
    {
        if (interest.Kind != InterestKind.Prefix) return;
        var length = interest.Name.Length;
        if ((_prefixesByLength[length] = _prefixesByLength.GetValueOrDefault(length) + change) == 0)
            _prefixesByLength.Remove(length);
    }
}
