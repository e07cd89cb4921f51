using KvStore.Client.Diagnostics;
using KvStore.Core.Identity;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace KvStore.Client;

/// <summary>The options of a <see cref="KvClient"/>. Immutable.</summary>
public sealed record KvClientOptions
{
    /// <summary>The default options.</summary>
    public static readonly KvClientOptions Default = new();

    /// <summary>The name of the cluster's actor systems, for contact points that are given as HOST:PORT.</summary>
    public string ClusterName { get; init; } = "kv";

    /// <summary>
    /// The path of a PKCS #12 file for clusters that use TLS; null for no TLS. The file has no password and holds a certificate,
    /// its key and the cluster's authority, as <c>kv cert node</c> creates it. Any holder of such a file is trusted as a node. A
    /// caller's own actor system uses its own settings instead.
    /// </summary>
    public string? CertificateFile { get; init; }

    /// <summary>
    /// The time for <see cref="KvClient.ConnectAsync(IEnumerable{string}, KvClientOptions?, CancellationToken)"/> to find a node.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The default timeout of a request, including all its attempts. At most one minute.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time to wait for one node before trying another. A late reply still counts, but the node does not start a write after
    /// this time.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromMilliseconds(1500);

    /// <summary>The maximum number of attempts per request, including the first one and hedged reads.</summary>
    public int MaxAttempts { get; init; } = 4;

    /// <summary>
    /// Whether a read that exceeds the 95th percentile of recent reads is also sent to a second node. See Dean and Barroso, "The
    /// Tail at Scale" (2013).
    /// </summary>
    public bool HedgeReads { get; init; } = true;

    /// <summary>
    /// The limit on retries and hedged reads, as a fraction of all requests, so that they do not multiply the load on a
    /// struggling cluster. Ten per second are always allowed.
    /// </summary>
    public double RetryShare { get; init; } = 0.2;

    /// <summary>
    /// The maximum number of pending requests. A further one ends immediately as <see cref="ReadStatus.Busy"/> or not done.
    /// </summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>The interval between ring refreshes. A stale ring only costs an extra hop between nodes.</summary>
    public TimeSpan RingRefresh { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The largest value to send, in bytes. It should match the nodes' <c>kv-store.limits.value-bytes</c>.</summary>
    public int MaxValueBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The bucket for requests that do not specify one.</summary>
    public BucketName Bucket { get; init; } = BucketName.Default;

    /// <summary>Receives the client's log, in the category <c>KvStore.Client</c>; null for none.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    internal ILogger Logger => LoggerFactory?.CreateLogger(ClientTelemetry.Name) ?? NullLogger.Instance;

    /// <exception cref="ArgumentException">A value is out of range; the message names it and the allowed range.</exception>
    internal KvClientOptions Checked()
    {
        Require(
            RequestTimeout > TimeSpan.Zero && RequestTimeout <= TimeSpan.FromMinutes(1),
            "RequestTimeout must be above zero and at most a minute.");
        Require(AttemptTimeout > TimeSpan.Zero, "AttemptTimeout must be above zero.");
        Require(ConnectTimeout > TimeSpan.Zero, "ConnectTimeout must be above zero.");
        Require(RingRefresh > TimeSpan.Zero, "RingRefresh must be above zero.");
        Require(MaxAttempts is >= 1 and <= 20, "MaxAttempts must be 1 to 20.");
        Require(MaxInFlight is >= 1 and <= 1_000_000, "MaxInFlight must be 1 to 1,000,000.");
        Require(RetryShare is >= 0 and <= 1, "RetryShare must be 0 to 1.");
        Require(MaxValueBytes is >= 1 and <= 8 * 1024 * 1024, "MaxValueBytes must be 1 byte to 8 MiB.");
        Require(!string.IsNullOrWhiteSpace(ClusterName), "ClusterName must not be empty.");
        return this;
    }

    private static void Require(bool holds, string rule)
    {
        if (!holds) throw new ArgumentException(rule);
    }
}
