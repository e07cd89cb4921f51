namespace KvStore.Cli.Backups;

/// <summary>How one backup is made.</summary>
internal sealed record BackupOptions
{
    /// <summary>From all nodes together; null for no limit.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>Make none that is not sure to hold every acknowledged write.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Do not read the files that the folder has already.</summary>
    public bool IsQuick { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Is told how many bytes are in the folder, and of how many. Any thread.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>Is told why nothing seems to happen.</summary>
    public Action<string>? Remark { get; init; }
}
