using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Model;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;

namespace KvStore.Backups.S3;

/// <summary>Keeps objects under <c>s3://BUCKET/PREFIX</c>. An object's version is its ETag. Thread-safe.</summary>
internal sealed class S3Storage : IArchiveStorage, IDisposable
{
    /// <summary>The slowest upload that is not considered stalled, in bytes per second.</summary>
    private const int SlowestUpload = 128 << 10;

    private const int DownloadAttempts = 4;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly Func<string?, AmazonS3Client> _newClient;
    private readonly AmazonS3Client _firstClient;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly CancellationToken _cancelled;
    private volatile AmazonS3Client _client;

    /// <param name="location">The URL.</param>
    /// <param name="endpoint">The server's URL, or null for the one that the SDK is configured with.</param>
    /// <param name="credentials">Null for those that the SDK finds.</param>
    /// <param name="cancelled">Cancels all requests.</param>
    internal S3Storage(string location, string? endpoint, AWSCredentials? credentials, CancellationToken cancelled)
    {
        var parts = location[BackupFolder.S3Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0 || parts.Any(part => part is "." or ".."))
            throw new BackupException($"{location} is not a place in a bucket. Nothing was changed. Use s3://BUCKET/PREFIX.");
        _bucket = parts[0];
        _prefix = string.Concat(parts.Skip(1).Select(part => $"{part}/"));
        _cancelled = cancelled;
        Location = BackupFolder.S3Scheme + string.Join('/', parts);
        _newClient = region => credentials is null
            ? new AmazonS3Client(S3Settings.ConfigOf(endpoint, region))
            : new AmazonS3Client(credentials, S3Settings.ConfigOf(endpoint, region));
        try
        {
            credentials ??= S3Settings.SingleSignOn(S3Settings.Variable, new CredentialProfileStoreChain());
            _firstClient = _newClient(null);
            _client = _firstClient;
        }
        catch (AmazonClientException problem)
        {
            throw Unavailable(problem.Message);
        }
    }

    public string Location { get; }

    /// <summary>KvStore.Hosting finds this method by its name, because it does not reference this package.</summary>
    public static IArchiveStorage Open(string location, CancellationToken cancelled)
    {
        var endpoint = S3Settings.Variable("AWS_ENDPOINT_URL_S3") ?? S3Settings.Variable("AWS_ENDPOINT_URL");
        return new S3Storage(location, endpoint, credentials: null, cancelled);
    }

    public StoredObject? Find(string name)
    {
        if (Send(limit => Head(name, limit), IsMissing) is not { } found) return null;
        return new StoredObject(name, found.ContentLength)
        {
            WrittenAt = found.LastModified?.ToUniversalTime(),
            Version = found.ETag,
            IsArchived = IsArchive(found.StorageClass) || !string.IsNullOrEmpty(found.ArchiveStatus?.Value),
        };
    }

    public IEnumerable<StoredObject> Survey(NameRange skipped) =>
        ObjectsUnder(_prefix, skipped).Select(found => new StoredObject(found.Key[_prefix.Length..], found.Size ?? 0)
        {
            WrittenAt = found.LastModified?.ToUniversalTime(),
            Version = found.ETag,
            IsArchived = IsArchive(found.StorageClass),
        });

    public string? Get(string name, Action<ReadOnlySpan<byte>> receive)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(256 << 10);
        var request = new GetObjectRequest { BucketName = _bucket, Key = _prefix + name };
        long received = 0;
        for (var attempt = 1; ; attempt++)
        {
            using var response = Send(limit => Download(request, name, limit), IsMissing);
            if (response is null) return null;
            try
            {
                while (true)
                {
                    var read = Send(limit => response.ResponseStream.ReadAsync(buffer.Memory, limit).AsTask());
                    if (read == 0) break;
                    receive(buffer.Memory.Span[..read]);
                    received += read;
                }
                return response.ETag ?? "";
            }
            catch (ArchiveUnavailableException) when (attempt < DownloadAttempts)
            {
                // The SDK repeats a request only until its response begins.
                request.ByteRange = new ByteRange($"bytes={received}-");
                request.EtagToMatch = response.ETag;
            }
        }
    }

    public string? Put(string name, byte[] bytes) =>
        Send(limit => _client.PutObjectAsync(Upload(name, new MemoryStream(bytes)), limit), bytes: bytes.Length)?.ETag;

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        var request = Upload(name, new MemoryStream(bytes));
        if (version is null) request.IfNoneMatch = "*";
        else request.IfMatch = version;
        return Send(
            limit => _client.PutObjectAsync(request, limit),
            refusal => refusal.StatusCode == HttpStatusCode.PreconditionFailed || IsMissing(refusal), bytes.Length)?.ETag;
    }

    public string? PutFile(string name, string path)
    {
        using var file = File.OpenRead(path);
        return Send(limit => _client.PutObjectAsync(Upload(name, file), limit), bytes: file.Length)?.ETag;
    }

    public IEnumerable<string> List(string folder)
    {
        var prefix = folder.Length == 0 ? _prefix : $"{_prefix}{folder}/";
        return ObjectsUnder(prefix, skipped: null).Select(found => found.Key[prefix.Length..]);
    }

    public void Delete(string name) => Send(limit => _client.DeleteObjectAsync(_bucket, _prefix + name, limit), IsMissing);

    public void Dispose()
    {
        _firstClient.Dispose();
        _client.Dispose();
    }

    private static bool IsArchive(S3StorageClass? storageClass) => storageClass?.Value is "GLACIER" or "DEEP_ARCHIVE";

    /// <summary>Returns the bucket's region if the request was refused for naming another.</summary>
    private static string? RightRegion(AmazonS3Exception refusal) =>
        refusal is { StatusCode: HttpStatusCode.MovedPermanently or HttpStatusCode.BadRequest }
        && refusal.InnerException is HttpErrorResponseException { Response: var response }
        && response.GetHeaderValue("x-amz-bucket-region") is { Length: > 0 } region
            ? region
            : null;

    private static bool IsMissing(AmazonS3Exception refusal) =>
        refusal is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" };

    /// <summary>This is the first request of every command, so it also finds the bucket's region.</summary>
    private async Task<GetObjectMetadataResponse> Head(string name, CancellationToken limit)
    {
        try
        {
            return await _client.GetObjectMetadataAsync(_bucket, _prefix + name, limit);
        }
        catch (AmazonS3Exception refusal) when (_client == _firstClient && RightRegion(refusal) is { } region)
        {
            _client = _newClient(region);
            return await _client.GetObjectMetadataAsync(_bucket, _prefix + name, limit);
        }
    }

    private async Task<GetObjectResponse> Download(GetObjectRequest request, string name, CancellationToken limit)
    {
        try
        {
            return await _client.GetObjectAsync(request, limit);
        }
        catch (AmazonS3Exception refusal) when (refusal.ErrorCode == "InvalidObjectState")
        {
            throw new BackupException(
                $"{Location}/{name} cannot be read: {StoredObject.Archived}. Nothing was changed. "
                + "Retrieve it with aws s3api restore-object, or use another backup.")
            {
                Detail = StoredObject.Archived,
            };
        }
    }

    private IEnumerable<S3Object> ObjectsUnder(string prefix, NameRange? skipped)
    {
        // A directory bucket lists in no order, and rejects StartAfter.
        if (_bucket.EndsWith("--x-s3", StringComparison.Ordinal)) skipped = null;
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = prefix };
        while (true)
        {
            var page = Send(limit => _client.ListObjectsV2Async(request, limit))!;
            var objects = page.S3Objects ?? [];

            // Consoles create an empty object for a folder.
            foreach (var found in objects.Where(one => !one.Key.EndsWith('/'))) yield return found;
            if (page.IsTruncated != true || page.NextContinuationToken is null) yield break;
            request = new ListObjectsV2Request { BucketName = _bucket, Prefix = prefix };
            if (objects is [.., var last] && skipped?.Contains(last.Key[prefix.Length..]) == true)
                request.StartAfter = prefix + skipped.Before;
            else request.ContinuationToken = page.NextContinuationToken;
        }
    }

    [SuppressMessage("Security", "CA5351", Justification = "S3 defines the header. It protects nothing but the transfer.")]
    private PutObjectRequest Upload(string name, Stream content)
    {
        // A bucket with Object Lock refuses an upload without a checksum, and this is the one that every store accepts.
        var digest = Convert.ToBase64String(MD5.HashData(content));
        content.Position = 0;
        return new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + name,
            InputStream = content,
            MD5Digest = digest,
            UseChunkEncoding = false,
        };
    }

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
            or IOException or System.Net.Sockets.SocketException or TimeoutException or OperationCanceledException
            or ProcessAWSCredentialException or InvalidDataException)
        {
            _cancelled.ThrowIfCancellationRequested();
            throw Unavailable(problem is OperationCanceledException ? "the request timed out" : problem.Message);
        }
    }

    private ArchiveUnavailableException Unavailable(string why) => new(
        $"{Location} cannot be used ({why.Trim().TrimEnd('.')}). Finished backups are unchanged. "
        + (why.Contains("SSO", StringComparison.Ordinal)
            ? "Run aws sso login."
            : "Check the bucket, the AWS credentials, AWS_REGION and AWS_ENDPOINT_URL_S3."));
}
