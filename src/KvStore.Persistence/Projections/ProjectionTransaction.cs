using System.Collections.Concurrent;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Projections;

/// <summary>Keeps a handler off the reserved keys, and tracks the size of its transaction. Not thread-safe.</summary>
internal sealed class ProjectionTransaction(ProjectionStore store, IKvTransaction keys, CancellationToken stopping)
    : IProjectionTransaction
{
    private const int BatchKeys = 256, BatchBytes = 1 << 20;

    private readonly Dictionary<string, int> _written = [];
    private readonly HashSet<string> _used = [];

    /// <summary>The keys that had a value before this transaction. Concurrent reads end on different threads.</summary>
    private readonly ConcurrentDictionary<string, bool> _existing = [];

    private long _bytes;

    public CancellationToken Stopping => stopping;

    /// <summary>Whether it should take no further event.</summary>
    public bool IsFull => _used.Count >= BatchKeys || Interlocked.Read(ref _bytes) >= BatchBytes;

    /// <summary>The written keys that may not have existed.</summary>
    public IEnumerable<string> NewKeys => _written.Keys.Where(key => !_existing.ContainsKey(key));

    public async Task<T?> GetAsync<T>(string key, IValueSerializer<T>? serializer = null)
    {
        var isFirstUse = Use(key);
        if (await keys.GetAsync<byte[]>(key) is not { } bytes) return default;
        if (isFirstUse && _existing.TryAdd(key, true)) Interlocked.Add(ref _bytes, bytes.Length);
        return store.KeysOf(serializer).Deserialize(Key.Of(key), bytes);
    }

    public void Put<T>(string key, T value, IValueSerializer<T>? serializer = null)
    {
        Use(key);
        var bytes = store.KeysOf(serializer).Serialize(value).ToArray();
        keys.Put(key, bytes);
        Interlocked.Add(ref _bytes, bytes.Length - _written.GetValueOrDefault(key));
        _written[key] = bytes.Length;
    }

    public void Delete(string key)
    {
        Use(key);
        keys.Delete(key);
        _written.Remove(key);
    }

    /// <summary>Stores a defect, if there is one, in the commit that moves the position past its cause.</summary>
    public void Record(string? defect)
    {
        if (defect is not null) keys.Put(ProjectionKeys.Defect, defect);
    }

    public void ClearDefect() => keys.Delete(ProjectionKeys.Defect);

    private bool Use(string key) => ProjectionStore.IsReserved(key)
        ? throw new ArgumentException($"Keys that begin with {ProjectionKeys.Prefix} are reserved. Use another.", nameof(key))
        : _used.Add(key);
}
