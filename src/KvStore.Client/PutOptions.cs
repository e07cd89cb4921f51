using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Client;

/// <summary>The options of one write.</summary>
public sealed record PutOptions
{
    /// <summary>The default options.</summary>
    public static readonly PutOptions Default = new();

    /// <summary>The bucket; null uses the client's default bucket.</summary>
    public BucketName? Bucket { get; init; }

    /// <summary>
    /// The numbers of replicas to contact and to require, capped by the cluster's size; null uses the bucket's quorum.
    /// </summary>
    public Quorum? Quorum { get; init; }

    /// <summary>
    /// The expiry time, with millisecond precision, by the nodes' clocks (<see cref="KvClient.GetTimeAsync"/>); null uses the
    /// bucket's time to live.
    /// </summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The duration from which <see cref="ExpiresAt"/> was computed. A paused write then starts it later.</summary>
    internal TimeSpan? TimeToLive { get; init; }

    /// <summary>The session that this write belongs to; null for none.</summary>
    public KvSession? Session { get; init; }

    /// <summary>The request's timeout; null uses the client's <see cref="KvClientOptions.RequestTimeout"/>.</summary>
    public TimeSpan? Timeout { get; init; }
}
