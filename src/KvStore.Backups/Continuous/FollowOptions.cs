using KvStore.Backups.Full;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>The options of a continuous backup.</summary>
/// <param name="Backup">Applies to its bases. Its <see cref="BackupOptions.Remark"/> receives all messages.</param>
internal sealed record FollowOptions(BackupOptions Backup)
{
    public const string ReaderPrefix = "follow-";

    public static readonly TimeSpan DefaultKeep = TimeSpan.FromDays(7), MaxKeep = TimeSpan.FromDays(36_500);

    /// <summary>How far back restores must reach.</summary>
    public TimeSpan Keep { get; init; } = DefaultKeep;

    public TimeSpan RoundEvery { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often the catalog in object storage is committed while the cluster writes nothing.</summary>
    public TimeSpan IdleCommitEvery { get; init; } = TimeSpan.FromSeconds(15);

    public TimeSpan BaseEvery { get; init; } = TimeSpan.FromDays(1);

    /// <summary>A node's log causes a new base when it exceeds both this size and a tenth of its base and images.</summary>
    public long MinLogBytes { get; init; } = 256 << 20;

    /// <summary>Finds the events in log entries, given the last mark before them.</summary>
    public Func<byte[], CutMark?, IEnumerable<ArchiveEvent>>? EventsIn { get; init; }

    /// <summary>Receives the problems instead of <see cref="BackupOptions.Remark"/>.</summary>
    public Action<string>? Warning { get; init; }

    public void Warn(string problem) => (Warning ?? Backup.Remark)?.Invoke(problem);
}
