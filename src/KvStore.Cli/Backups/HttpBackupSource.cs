using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Backups;

/// <summary>
/// A backup source that uses the nodes' HTTP ports. It renews the leases of its checkpoints until it is disposed, and then
/// deletes them.
/// </summary>
internal sealed class HttpBackupSource : IBackupSource, IAsyncDisposable
{
    /// <summary>The number of requests for counts. A node omits a slow count from its reply, but continues counting.</summary>
    private const int QuestionsForCounts = 3;

    private readonly MemberEndpoints _endpoints;
    private readonly string _holder;
    private readonly ConcurrentDictionary<(NodeId Node, bool ForHints), Checkpoint> _held = [];
    private readonly PeriodicTimer _renewals = new(NodeCheckpoints.Lease / 10);
    private readonly Task _renewing;

    /// <param name="endpoints">The endpoints of the cluster's members.</param>
    /// <param name="folder">The backup directory. The caller holds its lock, so any checkpoints that nodes still have for it
    /// belong to a killed run.</param>
    public HttpBackupSource(MemberEndpoints endpoints, BackupFolder folder)
    {
        (_endpoints, _holder) =
            (endpoints, Checksum.Of(Encoding.UTF8.GetBytes($"{Environment.MachineName}:{folder.Path}"))[..16]);
        _renewing = Renew();
    }

    public Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled) => _endpoints.Find(cancelled);

    public async Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled)
    {
        var counts = new Dictionary<BucketName, BucketCount>();
        try
        {
            for (var question = 0; question < QuestionsForCounts; question++)
            {
                var buckets = (await _endpoints[asked].AskOnce<BucketList>(HttpMethod.Get, "/v1/buckets", cancelled)).Buckets;
                foreach (var bucket in buckets)
                    if (bucket is { Keys: { } keys, Bytes: { } bytes })
                        counts.TryAdd(bucket.Name, new(bucket.Name, keys, bytes, bucket.Items, bucket.Events, bucket.Snapshots));
                if (counts.Count >= buckets.Length) break;
            }
        }
        catch (NodeUnavailableException)
        {
            // A backup is valid without counts. Its report shows that they are missing.
        }
        return [.. counts.Values];
    }

    public async Task<Checkpoint?> Take(NodeId node, bool forHints, CancellationToken cancelled)
    {
        var path = $"/v1/checkpoints?holder={_holder}{(forHints ? "-hints&onlyForHints=true" : "")}";
        if ((await _endpoints[node].Ask<Taken>(HttpMethod.Post, path, cancelled)).Checkpoint is not { } checkpoint) return null;
        return checkpoint.Node == node
            ? _held[(node, forHints)] = checkpoint
            : throw new NodeUnavailableException(
                "Several nodes answer at its HTTP address. Name a node itself, not a load balancer.");
    }

    public async Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled) =>
        (await _endpoints[checkpoint.Node].Ask<Summed>(
            HttpMethod.Get, $"{PathOf(checkpoint)}/checksums/{Uri.EscapeDataString(file)}", cancelled)).Sha256;

    public Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled) =>
        _endpoints[checkpoint.Node].Read($"{PathOf(checkpoint)}/files/{Uri.EscapeDataString(file)}", offset, piece, cancelled);

    public async ValueTask DisposeAsync()
    {
        _renewals.Dispose();
        await TellAll(HttpMethod.Delete, "");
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
            await _endpoints[checkpoint.Node].AskOnce<JsonElement>(method, PathOf(checkpoint) + what, CancellationToken.None);
        }
        catch (NodeUnavailableException)
        {
            // The node deletes the checkpoint when the lease expires. Any later read of it reports the failure.
        }
    }));

    private sealed record Taken(Checkpoint? Checkpoint);

    private sealed record Summed(string Sha256);

    private sealed record BucketList(Bucket[] Buckets);

    private sealed record Bucket(
        BucketName Name, long? Keys = null, long? Bytes = null, long? Items = null, long? Events = null, long? Snapshots = null);
}
