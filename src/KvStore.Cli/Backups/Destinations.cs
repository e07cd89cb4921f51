using KvStore.Backups.Full;
using KvStore.Backups.S3;
using KvStore.Core.Identity;

namespace KvStore.Cli.Backups;

/// <summary>Opens the folder or the <c>s3://</c> URL that a command names. An S3 client lives until the command exits.</summary>
internal static class Destinations
{
    /// <summary>How long after its last commit a follower counts as running.</summary>
    private static readonly TimeSpan FollowerLease = TimeSpan.FromSeconds(30);

    /// <exception cref="BackupException">There are no backups, or the storage cannot be reached.</exception>
    public static BackupFolder Open(string destination, CancellationToken cancelled) => BackupFolder.IsInS3(destination)
        ? BackupFolder.Open(S3Storage.Open(destination, cancelled))
        : BackupFolder.Open(destination);

    /// <summary>In S3, only a follower replaces a running follower: a restarted one must not wait for its former self.</summary>
    public static BackupWriter OpenWriter(string destination, ClusterId cluster, bool follows, CancellationToken cancelled) =>
        BackupFolder.IsInS3(destination)
            ? BackupWriter.Open(
                S3Storage.Open(destination, cancelled), cluster, $"{Guid.NewGuid():N}",
                follows ? null : DateTimeOffset.UtcNow - FollowerLease)
            : BackupWriter.Open(destination, cluster, id: $"{Guid.NewGuid():N}");
}
