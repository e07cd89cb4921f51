namespace KvStore.Backups.Full;

/// <summary>A folder of backups, or a backup in it, cannot be used. The message says why, and what to do.</summary>
internal class BackupException(string message) : Exception(message)
{
    /// <summary>The problem with a manifest, without its path and without advice.</summary>
    internal string? Detail { get; init; }

    /// <summary>Returns what has failed, without a final period, for a message that has its own outcome and advice.</summary>
    internal static string CauseOf(Exception problem) => problem.Message.Split(". Nothing was changed")[0].TrimEnd('.');
}

/// <summary>Object storage has failed a request. Unlike damage, this may pass. A write may have been applied.</summary>
internal sealed class ArchiveUnavailableException(string message) : BackupException(message);

/// <summary>Another writer has taken over the archive. This one must stop.</summary>
internal class WriterReplacedException(string message) : BackupException(message);

/// <summary>The writer's folder is no longer at its path. The writer must stop, because another folder may be there.</summary>
internal sealed class DestinationLostException(string what)
    : WriterReplacedException($"{what} Nothing more was written there. Check the folder, and run the command again.")
{
    /// <summary>The message without its advice.</summary>
    public string What => what;
}
