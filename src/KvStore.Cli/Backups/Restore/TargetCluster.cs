using System.Diagnostics;
using System.Text.Json;
using KvStore.Backups.Restore;
using KvStore.Cli.Nodes;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.SortedRows;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Http.Contracts.Restore;
using KvStore.Http.Contracts.Tables;
using KvStore.Transfer.Tables;
using KvStore.Wire;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// The cluster into which a backup is restored. Idempotent requests are retried until a timeout, on the next node if there is
/// one. Thread-safe.
/// </summary>
internal sealed class TargetCluster : IDisposable
{
    /// <summary>Longer than the cluster takes to mark an unresponsive node as unreachable.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly FailoverClient _nodes;
    private long _describedAt;

    private TargetCluster(FailoverClient nodes) => _nodes = nodes;

    /// <summary>Whether acknowledged writes survive a power failure.</summary>
    public bool SyncsEveryWrite => _nodes.Status.Sync == "group";

    /// <summary>
    /// The nodes' time at the last <see cref="Describe"/>. Nodes of release 0.5.0 send none, so with them it is this machine's.
    /// </summary>
    public DateTimeOffset Time { get; private set; }

    /// <summary>The nodes' present time, estimated from <see cref="Time"/>.</summary>
    public long WallMilliseconds => (Time + Stopwatch.GetElapsedTime(_describedAt)).ToUnixTimeMilliseconds();

    /// <summary>Whether a table can stay in the status CREATING until it has all its items.</summary>
    public bool HidesUnfinishedTables => Version7.HidesUnfinishedTables(_nodes.Status.Level);

    public static async Task<TargetCluster> Open(ClusterAccess cluster, CancellationToken cancelled) =>
        new(await FailoverClient.Open(cluster, Timeout, cancelled));

    /// <param name="whole">Whether to also look for existing keys and a restore marker.</param>
    /// <param name="cancelled">Cancels the request.</param>
    public async Task<TargetState> Describe(bool whole, CancellationToken cancelled)
    {
        var reply = await Get<RestoreTargetResponse>($"/v1/restore?whole={whole}", cancelled);
        Time = reply.Time is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : DateTimeOffset.UtcNow;
        _describedAt = Stopwatch.GetTimestamp();
        return new TargetState(
            WireCodec.DecodeRing(reply.Ring), reply.ValueBytes, reply.BucketWithKeys ?? "",
            RestoreMarker.Read(reply.Note.ToArray()));
    }

    public Task Change(BucketChange change, CancellationToken cancelled) =>
        Post<DoneResponse>(_nodes.Current, "/v1/restore/buckets", RestoreCodec.Encode(change), cancelled);

    public async Task<OutcomeCounts> Write(BucketName bucket, RestoreBatch batch, CancellationToken cancelled)
    {
        var body = RestoreCodec.Encode(batch);
        var path = $"/v1/restore/keys?bucket={Uri.EscapeDataString(bucket.Value)}";
        var reply = await _nodes.Insist(endpoint => Post<RestoreBatchResponse>(endpoint, path, body, cancelled), cancelled);
        return new OutcomeCounts(reply.Restored, reply.Replaced, reply.Kept);
    }

    public Task Write(WriteRows rows, CancellationToken cancelled)
    {
        var body = rows.Encode().ToArray();
        return _nodes.Insist(endpoint => Post<DoneResponse>(endpoint, "/v1/restore/rows", body, cancelled), cancelled);
    }

    public async Task<OutcomeCounts> Write(ItemBatch batch, CancellationToken cancelled)
    {
        var body = batch.Encode().ToArray();
        var reply = await _nodes.Insist(
            endpoint => Post<RestoreBatchResponse>(endpoint, "/v1/restore/items", body, cancelled), cancelled);
        return new OutcomeCounts(reply.Restored, reply.Replaced, reply.Kept);
    }

    public async Task<ExistingJournal> JournalIn(BucketName bucket, CancellationToken cancelled)
    {
        var path = $"/v1/restore/journal?bucket={Uri.EscapeDataString(bucket.Value)}";
        var reply = await Get<RestoreJournalResponse>(path, cancelled);
        return new ExistingJournal(reply.Marker, reply.Unused, reply.RestoredFrom);
    }

    /// <summary>Whether a bucket, which must exist, has a key other than a journal's marker.</summary>
    public async Task<bool> HasKeys(BucketName bucket, CancellationToken cancelled) =>
        (await Occupation("bucket", bucket.Value, cancelled)).Occupied;

    public async Task<bool> HasTable(string name, CancellationToken cancelled) =>
        await CreationTimeOf(name, cancelled) is not null;

    /// <summary>In Unix milliseconds. Returns null if the table does not exist.</summary>
    public async Task<long?> CreationTimeOf(string table, CancellationToken cancelled)
    {
        var reply = await Occupation("table", table, cancelled);
        return reply.CreatedAt;
    }

    /// <summary>Whether a restore has yet to finish a table, which must exist.</summary>
    public async Task<bool> IsUnfinished(string table, CancellationToken cancelled)
    {
        var reply = await Get<TableResponse>($"/v1/tables/{table}", cancelled);
        return TargetTable.IsCreatingIn(reply.Table);
    }

    public async Task<bool> HasItems(string table, CancellationToken cancelled)
    {
        var after = "";
        do
        {
            var path = $"/v1/tables/{table}/items?limit=1&consistent=true&after={after}";
            var page = await Get<TableItemsResponse<JsonElement>>(path, cancelled);
            if (page.Items.Count > 0) return true;
            after = page.Next ?? "";
        }
        while (after.Length > 0);
        return false;
    }

    public async Task<List<string>> TableNames(Ring ring, CancellationToken cancelled)
    {
        var names = new List<string>();
        if (ring.Buckets.Find(TableBucket.Name) is null) return names;
        var after = "";
        do
        {
            var path = $"/v1/tables?after={after}";
            var page = await Get<TableNamesResponse>(path, cancelled);
            names.AddRange(page.Tables);
            after = page.Next ?? "";
        }
        while (after.Length > 0);
        return names;
    }

    public void Dispose() => _nodes.Dispose();

    private Task<OccupiedResponse> Occupation(string kind, string name, CancellationToken cancelled)
    {
        var path = $"/v1/restore/occupied?{kind}={Uri.EscapeDataString(name)}";
        return Get<OccupiedResponse>(path, cancelled);
    }

    private static Task<T> Post<T>(NodeHttpClient endpoint, string path, byte[] body, CancellationToken cancelled)
        where T : ApiResponse =>
        endpoint.Send<T>(HttpMethod.Post, path, new ByteArrayContent(body), cancelled);

    private Task<T> Get<T>(string path, CancellationToken cancelled)
        where T : ApiResponse =>
        _nodes.Insist(endpoint => endpoint.Send<T>(HttpMethod.Get, path, cancelled), cancelled);
}

/// <param name="Ring">The ring, including its buckets.</param>
/// <param name="MaxValueBytes">The largest value that the cluster accepts in a restore.</param>
/// <param name="BucketWithKeys">The name of a bucket that has keys, or an empty string.</param>
/// <param name="Note">The marker of an earlier full restore, if any.</param>
internal sealed record TargetState(Ring Ring, int MaxValueBytes, string BucketWithKeys, RestoreMarker? Note)
{
    /// <summary>Known only for a full restore.</summary>
    public bool HasKeys => BucketWithKeys.Length > 0;
}

/// <summary>The number of keys with each <see cref="RestoreOutcome"/>.</summary>
internal readonly record struct OutcomeCounts(long Restored, long Replaced, long Kept)
{
    public long All => Restored + Replaced + Kept;

    public OutcomeCounts Plus(OutcomeCounts other) =>
        new(Restored + other.Restored, Replaced + other.Replaced, Kept + other.Kept);

    public OutcomeCounts Minus(OutcomeCounts other) =>
        new(Restored - other.Restored, Replaced - other.Replaced, Kept - other.Kept);
}
