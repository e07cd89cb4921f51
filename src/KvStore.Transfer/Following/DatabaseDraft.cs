using KvStore.Redis.Commands;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The keys of one database that commands have used since the last commit. Not thread-safe.</summary>
internal sealed class DatabaseDraft
{
    private readonly Dictionary<ReadOnlyMemory<byte>, ShadowValue> _stored = new(BytesComparer.Instance);

    /// <summary>The keys that have become refused, with the reason, and those that no longer are, with null.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, string?> _refusals = new(BytesComparer.Instance);

    private readonly ShardWriter _shard;
    private readonly int _database;

    public DatabaseDraft(ShardWriter shard, int database)
    {
        _shard = shard;
        _database = database;
        Values = new KeyValues { Source = name => Stored(name).Value, Work = new WorkBudget { Limit = long.MaxValue } };
    }

    /// <summary>The values for commands, to which a refused key is absent.</summary>
    public KeyValues Values { get; }

    public bool IsRefused(ReadOnlyMemory<byte> name) =>
        _refusals.TryGetValue(name, out var reason) ? reason is not null : Stored(name).IsRefused;

    public void Refuse(ReadOnlyMemory<byte> name, string reason)
    {
        Values.Apply(name, Change.Deletion);
        _refusals[name] = reason;
    }

    public void Delete(ReadOnlyMemory<byte> name)
    {
        Values.Apply(name, Change.Deletion);
        _refusals[name] = null;
    }

    /// <summary>Passes the changes on to the shard. The draft cannot be used afterwards.</summary>
    public void Write()
    {
        foreach (var (name, value) in Values.Changes)
        {
            var refusal = _refusals.GetValueOrDefault(name);
            var source = refusal is null ? SourceValue.Of(value) : new SourceValue(default, refusal);
            _shard.Write(new SourceKey(_database, name), Stored(name), source);
        }
    }

    private ShadowValue Stored(ReadOnlyMemory<byte> name)
    {
        if (_stored.TryGetValue(name, out var stored)) return stored;
        return _stored[name] = _shard.Read(new SourceKey(_database, name));
    }
}
