using KvStore.Core.Identity;

namespace KvStore.Node.Memory;

/// <summary>
/// The large values on which a leader runs commands that have reserved nothing at their ports. A value counts once, because its
/// commands run in batches. Thread-safe.
/// <para>Invariant: a value whose commands never end counts only until their last deadline.</para>
/// </summary>
internal sealed class ValuesInUse
{
    private readonly Lock _lock = new();
    private readonly Dictionary<BucketKey, Use> _uses = [];

    public bool Contains(BucketKey key)
    {
        lock (_lock) return _uses.ContainsKey(key);
    }

    /// <summary>Returns null if other values are in use, and this one would take their total above the limit.</summary>
    public Use? TryBegin(BucketKey key, int bytes, long limit, TimeSpan deadline, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_uses.TryGetValue(key, out var use))
            {
                var total = 0L;
                foreach (var (other, held) in _uses)
                {
                    if (held.Deadline < now) _uses.Remove(other);
                    else total += held.Bytes;
                }
                if (total > 0 && total + bytes > limit) return null;
                _uses[key] = use = new Use(key, bytes);
            }
            use.Commands++;
            if (deadline > use.Deadline) use.Deadline = deadline;
            return use;
        }
    }

    public void End(Use use)
    {
        lock (_lock)
        {
            if (--use.Commands == 0 && _uses.GetValueOrDefault(use.Key) == use) _uses.Remove(use.Key);
        }
    }

    internal sealed class Use(BucketKey key, int bytes)
    {
        public BucketKey Key => key;

        public int Bytes => bytes;

        public int Commands { get; set; }

        public TimeSpan Deadline { get; set; }
    }
}
