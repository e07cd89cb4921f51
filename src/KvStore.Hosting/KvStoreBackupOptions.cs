using KvStore.Backups.Continuous;

namespace KvStore.Hosting;

/// <summary>The continuous backup of an embedded cluster. Give every node the same options.</summary>
public sealed class KvStoreBackupOptions
{
    /// <summary>Creates options without a destination, for binding from configuration.</summary>
    public KvStoreBackupOptions()
    {
    }

    /// <summary>Creates options with a <see cref="Destination"/>.</summary>
    public KvStoreBackupOptions(string destination) => Destination = destination;

    /// <summary>A folder that all nodes share, or <c>s3://BUCKET/PREFIX</c> with the package KvStore.Backups.S3.</summary>
    public string Destination { get; set; } = "";

    /// <summary>How far back restores must reach. The default is 7 days.</summary>
    public TimeSpan Keep { get; set; } = FollowOptions.DefaultKeep;
}
