namespace KvStore.Cli.Backups;

/// <summary>The options of one backup run.</summary>
internal sealed record BackupOptions
{
    /// <summary>The rate limit for all nodes combined, or null for no limit.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>Whether to fail if the backup might not contain every acknowledged write.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Whether to save the other partitions if some have no complete copy.</summary>
    public bool AcceptsGaps { get; init; }

    /// <summary>Whether to trust the files already in the directory without reading them.</summary>
    public bool IsQuick { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives the number of bytes stored so far and the total. May be called on any thread.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>Receives a message that explains why the backup is waiting.</summary>
    public Action<string>? Remark { get; init; }
}
