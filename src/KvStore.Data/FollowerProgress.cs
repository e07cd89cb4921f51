namespace KvStore.Data;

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
