namespace KvStore.Redis.Commands;

/// <summary>A random number generator that expands a command's single seed. One owner; not thread-safe.</summary>
internal sealed class SplitMix64(ulong seed)
{
    private ulong _state = seed;

    public ulong Next()
    {
        unchecked
        {
            var bits = _state += 0x9E3779B97F4A7C15;
            bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
            bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
            return bits ^ (bits >> 31);
        }
    }

    public long Below(long bound) => (long)Math.BigMul(Next(), (ulong)bound, out _);

    /// <summary>
    /// Lazily yields a random permutation of the numbers below the bound. Time and memory depend only on how many are taken.
    /// </summary>
    public IEnumerable<long> Shuffle(long bound)
    {
        var moved = new Dictionary<long, long>();
        for (var last = bound - 1; last >= 0; last--)
        {
            var place = Below(last + 1);
            yield return moved.GetValueOrDefault(place, place);
            moved[place] = moved.GetValueOrDefault(last, last);
        }
    }
}
