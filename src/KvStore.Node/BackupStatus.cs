using System.Globalization;

namespace KvStore.Node;

/// <summary>A continuous backup, as a node reports it to operators.</summary>
/// <param name="Name">The name under which it reads the commit log.</param>
/// <param name="RestorableFrom">The earliest restorable time, if there is one.</param>
/// <param name="RestorableThrough">The last restorable time, if there is one.</param>
/// <param name="AgeSeconds">The age of that time, or of the backup while it has none.</param>
internal sealed record BackupStatus(
    string Name, DateTimeOffset? RestorableFrom, DateTimeOffset? RestorableThrough, long AgeSeconds)
{
    private const int StalledSeconds = 60;

    /// <summary>Whether it had restorable times, and has lost the files for all of them.</summary>
    public bool IsLost { get; init; }

    public bool IsStalled => IsLost || AgeSeconds > StalledSeconds;

    public string Summary => RestorableThrough is { } last
        ? $"Backup {Name} {(IsStalled ? "has stalled, and " : "")}is restorable through "
            + string.Create(CultureInfo.InvariantCulture, $"{last.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, {Age} ago.")
        : IsLost ? $"Backup {Name} has lost files, and has no restorable time."
        : $"Backup {Name} began {Age} ago, and has no restorable time yet.";

    /// <summary>Empty unless it has stalled.</summary>
    public string Remedy => !IsStalled ? ""
        : IsLost ? "If it is running, it takes a new base. Check the backup's output, and what has happened to its files."
        : RestorableThrough is null ? "It may still be copying its first base. Check the backup's output."
        : "Check the backup's process and its storage, or end it with kv backup DEST --stop.";

    private string Age => AgeSeconds switch
    {
        < 120 => $"{AgeSeconds} s",
        < 7200 => $"{AgeSeconds / 60} min",
        _ => $"{AgeSeconds / 3600} h",
    };

    public static IEnumerable<BackupStatus> Of(NodeContext node) =>
        from follower in node.Disk.Data.Followers.All
        let age = node.Clock.Now - (follower.RestorableThrough ?? follower.LostAt ?? follower.Since).ToUnixTimeMilliseconds()
        select new BackupStatus(follower.Name, follower.RestorableFrom, follower.RestorableThrough, Math.Max(0, age / 1000))
        {
            IsLost = follower.LostAt is not null,
        };
}
