namespace KvStore.Backups.Continuous;

/// <summary>Finds the optional package KvStore.Backups.S3, which depends on this one.</summary>
internal static class S3Package
{
    /// <summary>Returns the function that opens a URL, or null if the program does not include the package.</summary>
    public static Func<string, CancellationToken, IArchiveStorage>? FindOpener() =>
        Type.GetType("KvStore.Backups.S3.S3Storage, KvStore.Backups.S3")?.GetMethod("Open")
            ?.CreateDelegate<Func<string, CancellationToken, IArchiveStorage>>();
}
