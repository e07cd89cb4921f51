using System.Text.Json;
using KvStore.Backups.Full;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Backups.Restore;

/// <summary>The progress of a full restore, stored as JSON in the cluster's <see cref="RestoreBucket"/>.</summary>
/// <param name="Cluster">The id of the cluster that was backed up.</param>
/// <param name="Backup">The backup's name, or the restored time.</param>
/// <param name="Epoch">The ring epoch when the keys were written. If it has changed, a bucket may have been emptied.</param>
/// <param name="Next">The first partition of the backup that is not yet fully restored.</param>
internal sealed record RestoreMarker(string Cluster, string Backup, RingEpoch Epoch, int Next)
{
    /// <summary>The backup's time in Unix milliseconds, as its name is unique only in a folder. Null in 0.4.0.</summary>
    public long? BegunAt { get; init; }

    /// <inheritdoc cref="RestoreSelection.TakesCaches"/>
    public bool WithCaches { get; init; }

    /// <summary>Whether damaged data was left out, with --accept-risk.</summary>
    public bool HasGaps { get; init; }

    /// <inheritdoc cref="RestoreSelection.IsRepeat"/>
    public bool IsRepeat { get; init; }

    /// <summary>Whether no run has sent a key of the partition <see cref="Next"/> or of a later one.</summary>
    public bool IsExact { get; init; }

    /// <summary>When the newest restored table was created, by the cluster's clock in Unix milliseconds; 0 if unknown.</summary>
    public long TablesUntil { get; init; }

    /// <summary>What <see cref="Next"/> refers to; null for the whole backup.</summary>
    public RestoreScope? Scope { get; init; }

    /// <summary>Parses a marker, or returns null if it is invalid. Clients of release 0.2.0 could write to its key.</summary>
    public static RestoreMarker? Read(byte[] bytes)
    {
        try
        {
            return JsonSerializer.Deserialize<RestoreMarker>(bytes, BackupJson.Options) is { } note
                && !note.Backup.Any(char.IsControl)
                ? note
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public bool IsOf(BackupManifest manifest) =>
        Cluster == manifest.Ring.Cluster.ToString() && Backup == manifest.Name
        && (BegunAt is null || BegunAt == manifest.BegunAt.ToUnixTimeMilliseconds());

    /// <summary>Returns the option of kv restore that chooses the same backup or time.</summary>
    public string ToOption() => BackupName.IsValid(Backup) ? $"--backup {Backup}" : $"--at {Backup}";

    public RestoreBatch ToBatch() =>
        new(
            [new RestoredKey(
                RestoreBucket.Note.Key, [new RestoredValue(JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Options))])],
            Replaces: true);
}
