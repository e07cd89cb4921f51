using System.Collections.Concurrent;
using System.Text.Json;
using KvStore.Storage;

namespace KvStore.Transfer.Following;

/// <summary>
/// The shadow copy: the source's keys in a local engine, with a queue of those that the cluster lacks. Thread-safe, if each shard
/// has one writer.
/// <para>Invariants: (1) a shard with a position has the keys that the source had there, never within a transaction; (2) a
/// change and its entry in the queue are written together; (3) nothing expires until the source deletes it.</para>
/// </summary>
internal sealed class Shadow : IDisposable
{
    private static readonly EngineOptions Options = new()
    {
        Durability = Durability.None, MaxBatchBytes = 1 << 30, MaxValueBytes = 64 << 20, MaxKeyBytes = 32 << 10,
    };

    private readonly ConcurrentDictionary<int, ShardState> _shards = [];

    public Shadow(string directory)
    {
        Store = LsmStore.Open(directory, Options);
        Changes = new ShadowQueue(Store, ShadowKeys.Changes);
        Doubts = new ShadowQueue(Store, ShadowKeys.Doubts);
        using var shards = Store.NewIterator(new IterateOptions { Prefix = [ShadowKeys.Shards] });
        for (shards.SeekToFirst(); shards.Valid; shards.Next())
        {
            var shard = JsonSerializer.Deserialize<ShardState>(shards.Value)!;
            _shards[shard.Number] = shard;
        }
    }

    public LsmStore Store { get; }

    /// <summary>The keys whose latest state the cluster has not acknowledged.</summary>
    public ShadowQueue Changes { get; }

    /// <summary>The keys of writes with an unknown outcome.</summary>
    public ShadowQueue Doubts { get; }

    public ICollection<ShardState> Shards => _shards.Values;

    public ShardState this[int shard] => _shards[shard];

    /// <summary>Writes a shard's changes, their entries in the queue, and its new state, all or none.</summary>
    public void Commit(ShardState shard, WriteBatch batch, IEnumerable<ChangedKey> changes)
    {
        // The sender must know a new shard before it finds an entry for one of its keys.
        _shards.TryAdd(shard.Number, shard with { Position = null });
        batch.Put(ShadowKeys.Shard(shard.Number), JsonSerializer.SerializeToUtf8Bytes(shard));
        Changes.Append(changes, batch);
        _shards[shard.Number] = shard;
    }

    /// <summary>Counts the selected keys that the source has, and that are left out.</summary>
    public long CountSkipped()
    {
        using var skipped = Store.NewIterator(new IterateOptions { Prefix = [ShadowKeys.Skips] });
        var count = 0L;
        for (skipped.SeekToFirst(); skipped.Valid; skipped.Next()) count++;
        return count;
    }

    /// <summary>Forgets a shard that has no keys left.</summary>
    public void Remove(int shard)
    {
        Store.Delete(ShadowKeys.Shard(shard)).ThrowIfRefused();
        _shards.TryRemove(shard, out _);
    }

    public void Dispose() => Store.Dispose();
}
