using System.Collections.Concurrent;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Http.Contracts.Backups;
using KvStore.Http.Contracts.Buckets;

namespace KvStore.Cli.Backups;

/// <summary>
/// A backup source that uses the nodes' HTTP ports. It renews the leases of its checkpoints until it is disposed, and then
/// deletes them.
/// </summary>
internal sealed class HttpBackupSource : ILogSource, IAsyncDisposable
{
    /// <summary>The number of requests for counts. A node omits a slow count from its reply, but continues counting.</summary>
    private const int QuestionsForCounts = 3;

    private readonly MemberEndpoints _endpoints;
    private readonly ConcurrentDictionary<NodeId, Checkpoint> _held = [];
    private readonly PeriodicTimer _renewals = new(NodeCheckpoints.Lease / 10);
    private readonly Task _renewing;

    /// <param name="endpoints">The endpoints of the cluster's members.</param>
    /// <param name="folder">The backup directory. The caller holds its lock, so any checkpoints that nodes still have for it
    /// belong to a killed run.</param>
    public HttpBackupSource(MemberEndpoints endpoints, BackupFolder folder)
    {
        _endpoints = endpoints;
        Holder = BackupOptions.ReaderOf($"{Environment.MachineName}:{folder.Path}");
        _renewing = Renew();
    }

    public string Holder { get; }

    /// <summary>The request names its node, so that another one at the same address refuses it.</summary>
    public static string ReaderPath(NodeId node, string reader, string action = "") =>
        $"/v1/log/readers/{Uri.EscapeDataString(reader)}{action}?node={node}";

    public Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled) => _endpoints.Find(cancelled);

    public async Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled)
    {
        var counts = new Dictionary<BucketName, BucketCount>();
        try
        {
            for (var question = 0; question < QuestionsForCounts; question++)
            {
                var reply = await _endpoints[asked].AskOnce<BucketsResponse>(HttpMethod.Get, "/v1/buckets", cancelled);
                foreach (var bucket in reply.Buckets)
                {
                    if (bucket is not { Keys: { } keys, Bytes: { } bytes }) continue;
                    var name = BucketName.Create(bucket.Name);
                    counts.TryAdd(name, new(name, keys, bytes, bucket.Items, bucket.Events, bucket.Snapshots));
                }
                if (counts.Count >= reply.Buckets.Count) break;
            }
        }
        catch (NodeUnavailableException)
        {
            // A backup is valid without counts. Its report shows that they are missing.
        }
        return [.. counts.Values];
    }

    public async Task<Checkpoint> TakeBase(NodeId node, string reader, LogUse use, CancellationToken cancelled)
    {
        var log = use == LogUse.Follow ? "follow" : "once";
        var path = $"/v1/checkpoints?holder={reader}&log={log}&maxClusterVersion={ClusterVersion.Highest}";
        var checkpoint = (await _endpoints[node].Ask<CheckpointResponse>(HttpMethod.Post, path, cancelled)).Checkpoint
            ?? throw new NodeUnavailableException("It took no checkpoint.");
        if (checkpoint.Node != node)
            throw new NodeUnavailableException(
                "Several nodes answer at its HTTP address. Name a node itself, not a load balancer.");
        _held[node] = checkpoint;
        return checkpoint;
    }

    public async Task DropCheckpoints()
    {
        await TellAll(HttpMethod.Delete, "");
        _held.Clear();
    }

    public async Task<CutMark> Position(NodeId node, CancellationToken cancelled) =>
        (await _endpoints[node].AskOnce<LogResponse>(HttpMethod.Get, $"/v1/log?node={node}", cancelled)).Position;

    public async Task<LogSeal> Seal(NodeId node, long stamp, CancellationToken cancelled) =>
        (await _endpoints[node].Ask<SealResponse>(HttpMethod.Post, $"/v1/log/seal?node={node}&stamp={stamp}", cancelled)).Seal;

    public Task<LogPiece?> ReadLog(
        NodeId node, string reader, ulong after, long imageOffset, ulong through, CancellationToken cancelled) =>
        _endpoints[node].ReadLog(
            $"{ReaderPath(node, reader)}&after={after}&imageOffset={imageOffset}&through={through}"
            + $"&maxBytes={LogCopier.ChunkBytes}",
            cancelled);

    public Task Release(NodeId node, string reader, ulong through, RestorableInterval? restorable, CancellationToken cancelled)
    {
        var times = restorable is var (first, last)
            ? $"&restorableFrom={first.Time.ToUnixTimeMilliseconds()}&restorableThrough={last.Time.ToUnixTimeMilliseconds()}"
            : "";
        var path = $"{ReaderPath(node, reader, "/release")}&through={through}{times}";
        return _endpoints[node].Tell(HttpMethod.Post, path, cancelled);
    }

    public Task DropReader(NodeId node, string reader, CancellationToken cancelled) =>
        _endpoints[node].Tell(HttpMethod.Delete, ReaderPath(node, reader), cancelled);

    public async Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled) =>
        (await _endpoints[checkpoint.Node].Ask<ChecksumResponse>(
            HttpMethod.Get, $"{PathOf(checkpoint)}/checksums/{Uri.EscapeDataString(file)}", cancelled)).Sha256;

    public Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled) =>
        _endpoints[checkpoint.Node].Read($"{PathOf(checkpoint)}/files/{Uri.EscapeDataString(file)}", offset, piece, cancelled);

    public async ValueTask DisposeAsync()
    {
        _renewals.Dispose();
        await DropCheckpoints();
        await _renewing;
    }

    private static string PathOf(Checkpoint checkpoint) => $"/v1/checkpoints/{Uri.EscapeDataString(checkpoint.Id)}";

    private async Task Renew()
    {
        while (await _renewals.WaitForNextTickAsync()) await TellAll(HttpMethod.Post, "/renew");
    }

    private Task TellAll(HttpMethod method, string what) => Task.WhenAll(_held.Values.Select(async checkpoint =>
    {
        try
        {
            await _endpoints[checkpoint.Node].Tell(method, PathOf(checkpoint) + what, CancellationToken.None);
        }
        catch (NodeUnavailableException)
        {
            // The node deletes the checkpoint when the lease expires. Any later read of it reports the failure.
        }
    }));
}
