using System.Text.Json;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// The progress of the continuous backups. It is stored, and outlives the retention of the log, so that a dead backup is reported
/// until an operator ends it. Owned by the data set. Any thread may read it without waiting; changes must be serialized.
/// </summary>
internal sealed class FollowerTable(LsmStore store)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private volatile FollowerProgress[] _all = Load(store);

    public IReadOnlyList<FollowerProgress> All => _all;

    public FollowerProgress? Find(string name) => Array.Find(_all, follower => follower.Name == name);

    /// <summary>The next seal or checkpoint makes the change durable.</summary>
    public void Set(FollowerProgress progress) => Save([.. Without(progress.Name), progress], Durability.None);

    public void Remove(string name)
    {
        if (Find(name) is not null) Save([.. Without(name)], Durability.Group);
    }

    private IEnumerable<FollowerProgress> Without(string name) => _all.Where(follower => follower.Name != name);

    private void Save(FollowerProgress[] all, Durability durability)
    {
        Array.Sort(all, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        var bytes = JsonSerializer.SerializeToUtf8Bytes(all, Json);
        store.Put(DataKeys.Followers, bytes, new WriteOptions { Durability = durability, UsesReserve = true }).ThrowIfRefused();
        _all = all;
    }

    private static FollowerProgress[] Load(LsmStore store)
    {
        try
        {
            return store.Get(DataKeys.Followers) is { } bytes
                ? JsonSerializer.Deserialize<FollowerProgress[]>(bytes, Json) ?? []
                : [];
        }
        catch (Exception problem) when (problem is CorruptionException or JsonException)
        {
            // The other nodes still report the backup, and its next release restores the record.
            return [];
        }
    }
}

/// <summary>What a continuous backup last told a node.</summary>
/// <param name="Name">The name under which it reads the commit log.</param>
/// <param name="Since">When the node first heard of it.</param>
/// <param name="RestorableFrom">The earliest restorable time, if there is one.</param>
/// <param name="RestorableThrough">The last restorable time, if there is one.</param>
internal sealed record FollowerProgress(
    string Name, DateTimeOffset Since, DateTimeOffset? RestorableFrom, DateTimeOffset? RestorableThrough)
{
    /// <summary>Since when it has no restorable time, because its files are lost. Null if it has one, or never had.</summary>
    public DateTimeOffset? LostAt { get; init; }
}
