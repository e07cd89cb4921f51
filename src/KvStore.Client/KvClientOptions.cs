using System.Reflection;
using System.Text;
using KvStore.Client.Diagnostics;
using KvStore.Core.Identity;
using KvStore.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace KvStore.Client;

/// <summary>The options of a <see cref="KvClient"/>. Immutable.</summary>
public sealed record KvClientOptions
{
    /// <summary>The default options.</summary>
    public static readonly KvClientOptions Default = new();

    /// <summary>
    /// The name of the cluster's actor systems, for contact points that are given as HOST:PORT. Only nodes that are reached
    /// through Akka.Remote require it, so it does not keep the client from connecting to the wrong cluster.
    /// </summary>
    public string ClusterName { get; init; } = "kv";

    /// <summary>
    /// The site in which the application runs, whose nodes it prefers. If it is null, the client of an embedded node uses that
    /// node's site, and any other reads at the nearest replica and writes at the leader. A cluster without sites ignores it.
    /// </summary>
    public string? Site { get; init => field = string.IsNullOrEmpty(value) ? null : value; }

    /// <summary>
    /// The path of the client's certificate; null for none. With <see cref="KeyFile"/> it is a PEM file, as <c>kv cert client</c>
    /// creates it. Otherwise it is a PKCS #12 file without a password that also holds the key and the cluster's authority, as
    /// <c>kv cert node</c> creates it. Any holder of a node certificate is trusted as a node. A caller's own actor system uses
    /// its own TLS settings instead of these files.
    /// </summary>
    public string? CertificateFile { get; init; }

    /// <summary>The path of the PEM file with the key of <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The path of the PEM file with the cluster's certificate authority. It enables TLS.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The account to which the password belongs; null for <c>default</c>.</summary>
    public string? User { get; init; }

    /// <summary>The account's password; null to log in with the certificate, or if <c>default</c> needs none.</summary>
    public string? Password { get; init; }

    /// <summary>
    /// The path of a file with the password, instead of <see cref="Password"/>. It is read for each new connection. A final line
    /// break is ignored.
    /// </summary>
    public string? PasswordFile { get; init; }

    /// <summary>
    /// Returns the password, instead of <see cref="Password"/>. It is called for each new connection, possibly concurrently.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? PasswordProvider { get; init; }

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

    internal bool UsesTls => (CertificateFile ?? AuthorityFile) is not null;

    internal bool HasPassword => (Password ?? PasswordFile) is not null || PasswordProvider is not null;

    /// <exception cref="ArgumentException">A value is out of range; the message names it and the allowed range.</exception>
    internal KvClientOptions Checked(string parameter = "options") =>
        FindMistake() is { } mistake ? throw new ArgumentException(mistake, parameter) : this;

    /// <summary>Returns the first rule that the options break, or null.</summary>
    internal string? FindMistake()
    {
        string? mistake = null;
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
        Require(
            new object?[] { Password, PasswordFile, PasswordProvider }.Count(source => source is not null) <= 1,
            "Set only one of Password, PasswordFile and PasswordProvider.");
        Require(User is null || HasPassword, "User needs a password. To log in with a certificate, leave User out.");
        Require(IsCredential(User ?? "default"), $"User must have 1 to {WireLimits.MaxText} bytes.");
        Require(Password is null || IsCredential(Password), $"Password must have 1 to {WireLimits.MaxText} bytes.");
        Require(
            KeyFile is not null == (CertificateFile is not null && AuthorityFile is not null),
            "A PEM certificate needs CertificateFile, KeyFile and AuthorityFile. A PKCS #12 file needs only CertificateFile.");
        return mistake;

        void Require(bool holds, string rule)
        {
            if (!holds) mistake ??= rule;
        }
    }

    internal static bool IsCredential(string? text) =>
        !string.IsNullOrEmpty(text) && Encoding.UTF8.GetByteCount(text) <= WireLimits.MaxText;

    /// <summary>Keeps the password out of <see cref="ToString"/>.</summary>
    private bool PrintMembers(StringBuilder builder)
    {
        builder.AppendJoin(", ", GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance).Select(option =>
            $"{option.Name} = {(option.Name == nameof(Password) && Password is not null ? "***" : option.GetValue(this))}"));
        return true;
    }
}
