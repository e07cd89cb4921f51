using System.Buffers;
using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using KvStore.Data.Archives;
using KvStore.Data.Backups;

namespace KvStore.Backups.S3;

/// <summary>Keeps objects under <c>s3://BUCKET/PREFIX</c>. An object's version is its ETag. Thread-safe.</summary>
internal sealed class S3Storage : IArchiveStorage, IDisposable
{
    /// <summary>The slowest upload that is not considered stalled, in bytes per second.</summary>
    private const int SlowestUpload = 128 << 10;

    private const int DownloadAttempts = 4;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly CancellationToken _cancelled;

    /// <param name="location">The URL.</param>
    /// <param name="endpoint">The server's URL, or null for the one that the SDK is configured with.</param>
    /// <param name="credentials">Null for those that the SDK finds.</param>
    /// <param name="cancelled">Cancels all requests.</param>
    internal S3Storage(string location, string? endpoint, AWSCredentials? credentials, CancellationToken cancelled)
    {
        var parts = location[BackupFolder.S3Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0 || parts.Any(part => part is "." or ".."))
            throw new BackupException($"{location} is not a place in a bucket. Nothing was changed. Use s3://BUCKET/PREFIX.");
        (_bucket, _prefix, _cancelled) = (parts[0], string.Concat(parts.Skip(1).Select(part => $"{part}/")), cancelled);
        Location = BackupFolder.S3Scheme + string.Join('/', parts);
        try
        {
            var config = ConfigOf(endpoint);
            _client = credentials is null ? new AmazonS3Client(config) : new AmazonS3Client(credentials, config);
        }
        catch (AmazonClientException problem)
        {
            throw Unavailable(problem.Message);
        }
    }

    public string Location { get; }

    /// <summary>KvStore.Hosting finds this method by its name, because it does not reference this package.</summary>
    public static IArchiveStorage Open(string location, CancellationToken cancelled) =>
        new S3Storage(location, Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL"), credentials: null, cancelled);

    public long? LengthOf(string name) =>
        Send(limit => _client.GetObjectMetadataAsync(_bucket, _prefix + name, limit), IsMissing)?.ContentLength;

    public string? Get(string name, Action<ReadOnlySpan<byte>> receive)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(256 << 10);
        var request = new GetObjectRequest { BucketName = _bucket, Key = _prefix + name };
        long received = 0;
        for (var attempt = 1; ; attempt++)
        {
            using var response = Send(limit => _client.GetObjectAsync(request, limit), IsMissing);
            if (response is null) return null;
            try
            {
                while (Send(limit => response.ResponseStream.ReadAsync(buffer.Memory, limit).AsTask()) is > 0 and var read)
                {
                    receive(buffer.Memory.Span[..read]);
                    received += read;
                }
                return response.ETag ?? "";
            }
            catch (ArchiveUnavailableException) when (attempt < DownloadAttempts)
            {
                // The SDK repeats a request only until its response begins.
                (request.ByteRange, request.EtagToMatch) = (new ByteRange($"bytes={received}-"), response.ETag);
            }
        }
    }

    public void Put(string name, byte[] bytes) =>
        Send(limit => _client.PutObjectAsync(Upload(name, new MemoryStream(bytes)), limit), bytes: bytes.Length);

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        var request = Upload(name, new MemoryStream(bytes));
        if (version is null) request.IfNoneMatch = "*";
        else request.IfMatch = version;
        return Send(
            limit => _client.PutObjectAsync(request, limit),
            refusal => refusal.StatusCode == HttpStatusCode.PreconditionFailed || IsMissing(refusal), bytes.Length)?.ETag;
    }

    public void PutFile(string name, string path)
    {
        using var file = File.OpenRead(path);
        Send(limit => _client.PutObjectAsync(Upload(name, file), limit), bytes: file.Length);
    }

    public IEnumerable<string> List(string folder)
    {
        var prefix = folder.Length == 0 ? _prefix : $"{_prefix}{folder}/";
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = prefix };
        do
        {
            var page = Send(limit => _client.ListObjectsV2Async(request, limit))!;
            // Consoles create an empty object for a folder.
            foreach (var found in (page.S3Objects ?? []).Where(one => !one.Key.EndsWith('/')))
                yield return found.Key[prefix.Length..];
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
    }

    public void Delete(string name) => Send(limit => _client.DeleteObjectAsync(_bucket, _prefix + name, limit), IsMissing);

    public void Dispose() => _client.Dispose();

    private static AmazonS3Config ConfigOf(string? endpoint)
    {
        // Compatible stores reject the optional checksums. Uploads are signed with their SHA-256, and readers check our own.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if ((endpoint ?? config.ServiceURL) is not { Length: > 0 } url) return config;
        config.ServiceURL = url;
        config.ForcePathStyle = true;
        config.AuthenticationRegion = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1";
        return config;
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static bool IsMissing(AmazonS3Exception refusal) =>
        refusal is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" };

    private PutObjectRequest Upload(string name, Stream content) =>
        new() { BucketName = _bucket, Key = _prefix + name, InputStream = content, UseChunkEncoding = false };

    /// <summary>Waits for a request. Returns the default value if the server's refusal is an expected one.</summary>
    private T? Send<T>(Func<CancellationToken, Task<T>> request, Func<AmazonS3Exception, bool>? isExpected = null, long bytes = 0)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_cancelled);
        limit.CancelAfter(RequestTimeout + TimeSpan.FromSeconds(bytes / SlowestUpload));
        try
        {
            // On the pool, because the caller's synchronization context is blocked.
            return Task.Run(() => request(limit.Token), limit.Token).GetAwaiter().GetResult();
        }
        catch (AmazonS3Exception refusal) when (isExpected?.Invoke(refusal) == true)
        {
            return default;
        }
        catch (Exception problem) when (problem is AmazonServiceException or AmazonClientException or HttpRequestException
            or IOException or System.Net.Sockets.SocketException or TimeoutException or OperationCanceledException)
        {
            _cancelled.ThrowIfCancellationRequested();
            throw Unavailable(problem is OperationCanceledException ? "the request timed out" : problem.Message);
        }
    }

    private ArchiveUnavailableException Unavailable(string why) => new(
        $"{Location} cannot be used ({why.Trim().TrimEnd('.')}). Finished backups are unchanged. "
        + "Check the bucket, the AWS credentials, AWS_REGION and AWS_ENDPOINT_URL_S3.");
}
