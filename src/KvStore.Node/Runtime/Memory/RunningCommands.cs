using KvStore.Core.Identity;

namespace KvStore.Node.Memory;

/// <summary>
/// The shares of the large commands that run on a node. A command never waits here, because it blocks its partition. Thread-safe.
/// <para>Invariant: a command whose actor has failed loses its share after its deadline, once another needs memory.</para>
/// </summary>
internal sealed class RunningCommands(RequestMemory memory)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, (RequestMemory.Share Share, TimeSpan Deadline)> _shares = [];
    private readonly Dictionary<BucketKey, object> _writers = [];

    public long Held => memory.Held;

    /// <summary>Sets a command's charge. Returns false if it does not fit.</summary>
    public bool TryCharge(object command, long total, TimeSpan deadline, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_shares.TryGetValue(command, out var own)) _shares[command] = own = (memory.Open(), deadline);
            if (own.Share.TryTake(total - own.Share.Held)) return true;
            foreach (var (other, held) in _shares)
            {
                if (held.Deadline < now && other != command && _shares.Remove(other)) held.Share.Dispose();
            }
            return own.Share.TryTake(total - own.Share.Held);
        }
    }

    /// <summary>Whether no other command is charged for the key's value. A batch stores it once for all its commands.</summary>
    public bool IsFirstWriter(object command, BucketKey key)
    {
        lock (_lock)
        {
            if (_writers.TryGetValue(key, out var first) && _shares.ContainsKey(first)) return first == command;
            _writers[key] = command;
            return true;
        }
    }

    public void Release(object command, BucketKey key)
    {
        lock (_lock)
        {
            if (_shares.Remove(command, out var own)) own.Share.Dispose();
            if (_writers.GetValueOrDefault(key) == command) _writers.Remove(key);
        }
    }
}
