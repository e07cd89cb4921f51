using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Http.Contracts.Restore;
using KvStore.Node.Tables;
using KvStore.Ports.Keys;
using KvStore.Ports.Web;
using KvStore.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes for <c>kv restore</c>. Request bodies use the binary wire format. A 503 means that the request can be retried.
/// </summary>
internal sealed class RestoreEndpoints(KeySpaces spaces, TableRestore tables)
{
    private const int MaxChangeBytes = 1024;

    internal static readonly Problem Unreadable =
        Problem.Wrong(
            "the body is not what kv restore of this release sends. Nothing was changed. Use the kv of the node's release.");

    private readonly RestoredKeys _keys = new(spaces);
    private readonly ExistingJournals _journals = new(spaces);

    public static void Map(IEndpointRouteBuilder routes, KeySpaces spaces, TableRestore tables)
    {
        var restore = new RestoreEndpoints(spaces, tables);
        routes.MapRead("/v1/restore", (bool? whole, CancellationToken cancelled) => restore.Describe(whole ?? false, cancelled))
            .Needs(RouteRule.Admin).Returns<RestoreTargetResponse>();
        routes.MapRead(
            "/v1/restore/occupied",
            (string? bucket, string? table, CancellationToken cancelled) => restore.Occupied(bucket, table, cancelled))
            .Needs(RouteRule.Admin).Returns<OccupiedResponse>();
        routes.MapPost("/v1/restore/buckets", (HttpRequest request) => restore.Change(request))
            .Needs(RouteRule.Change("restore bucket")).WithMetadata(RawBodyMetadata.Instance)
            .ReadsBytes().Returns<DoneResponse>();
        routes.MapPost("/v1/restore/keys", (string bucket, HttpRequest request) => restore.Write(bucket, request))
            .Needs(RouteRule.Change("restore keys", "bucket") with { IsBatch = true }).WithMetadata(RawBodyMetadata.Instance)
            .ReadsBytes().Returns<RestoreBatchResponse>();
        routes.MapRead("/v1/restore/journal", (string bucket, CancellationToken cancelled) => restore.Journal(bucket, cancelled))
            .Needs(RouteRule.Admin).Returns<RestoreJournalResponse>();
        routes.MapPost("/v1/restore/rows", (HttpRequest request) => restore.WriteRows(request))
            .Needs(RouteRule.Change("restore journal") with { IsBatch = true }).WithMetadata(RawBodyMetadata.Instance)
            .ReadsBytes().Returns<DoneResponse>();
        routes.MapPost("/v1/restore/items", (HttpRequest request) => restore.WriteItems(request))
            .Needs(RouteRule.Change("restore tables") with { IsBatch = true }).WithMetadata(RawBodyMetadata.Instance)
            .ReadsBytes().Returns<RestoreBatchResponse>();
    }

    private async Task<IResult> Describe(bool whole, CancellationToken cancelled)
    {
        var ring = spaces.Ring;
        var inUse = default(string);
        var note = ReadOnlyMemory<byte>.Empty;
        BucketName[] withoutData = [RestoreBucket.Name, ReaderBucket.Name];
        foreach (var bucket in ring.Buckets.Definitions.Where(bucket => whole && !withoutData.Contains(bucket.Name)))
        {
            var failed = await new KeyListing(spaces)
                .Each(bucket.Name, keys => (inUse = keys.Count > 0 ? bucket.Name.Value : null) is null, cancelled);
            if (failed is not null) return Answer(failed);
            if (inUse is not null) break;
        }
        try
        {
            if (whole && inUse is null && ring.Buckets.Find(TableBucket.Name) is not null && await tables.HasTables())
                inUse = TableBucket.Name.Value;
        }
        catch (TableException failure)
        {
            return Answer(failure);
        }
        var vacant = whole && inUse is null
            ? (await spaces.Counting.Agreed(BucketName.Default, cancelled)).Vacant
            : DatabaseSet.All;
        foreach (var database in ring.Buckets.Implicit.Where(database => !vacant.Contains(database.Name)))
        {
            if (!(await new KeyListing(spaces).Count(database.Name, cancelled)).TryGet(out var keys, out var problem))
                return Answer(problem);
            if (keys > 0) inUse ??= database.Name.Value;
        }
        if (whole && spaces.Of(RestoreBucket.Name).TryGet(out var space, out _))
        {
            if (!(await space.Read(RestoreBucket.Note, cancelled)).TryGet(out var held, out var problem)) return Answer(problem);
            note = held.Bytes;
        }
        return ApiResults.Of(
            new RestoreTargetResponse(WireCodec.EncodeClientRing(ring), RestoreBatch.MaxValueBytes, inUse, note)
            {
                Time = spaces.Gateway.Now,
            });
    }

    /// <summary>Tells whether a table exists, or whether a bucket has a key other than a journal's marker.</summary>
    private async Task<IResult> Occupied(string? bucket, string? table, CancellationToken cancelled)
    {
        var occupied = false;
        long? createdAt = null;
        if (table is not null)
        {
            try
            {
                if (spaces.Ring.Buckets.Find(TableBucket.Name) is not null) createdAt = await tables.CreationTimeOf(table);
                occupied = createdAt is not null;
            }
            catch (TableException failure)
            {
                return Answer(failure);
            }
        }
        else if (!BucketName.TryCreate(bucket ?? "", out var name, out var wrong)) return Answer(Problem.Wrong(wrong));
        else if (await new KeyListing(spaces)
            .Each(name, keys => !(occupied = keys.Any(key => key != JournalLayout.MarkerKey)), cancelled) is { } failed)
            return Answer(failed);
        return ApiResults.Of(new OccupiedResponse(occupied, createdAt));
    }

    private async Task<IResult> Change(HttpRequest request)
    {
        using var share = spaces.Gateway.Memory.Open();
        if (!(await ValueBody.Read(request, MaxChangeBytes, share)).TryGet(out var body, out var problem)) return Answer(problem);
        if (!RestoreCodec.TryReadChange(body, out var change)) return Answer(Unreadable);
        RequestAccess.Of(request).Detail = $"name={change.Name} change={change.GetType().Name.ToLowerInvariant()}";
        return await spaces.Changes.Make(change, request.HttpContext.RequestAborted) is { } failed
            ? Answer(failed)
            : ApiResults.Done();
    }

    private async Task<IResult> Write(string bucket, HttpRequest request)
    {
        if (!BucketName.TryCreate(bucket, out var name, out var wrong))
            return Answer(Problem.Wrong($"{wrong} Nothing was changed."));
        using var share = spaces.Gateway.Memory.Open();
        if (!(await ValueBody.Read(request, RestoreBatch.MaxBytes, share)).TryGet(out var body, out var problem))
            return Answer(problem);
        if (!RestoreCodec.TryRead(body, out var batch)) return Answer(Unreadable);
        if (!(await _keys.Write(name, batch, request.HttpContext.RequestAborted)).TryGet(out var outcomes, out problem))
            return Answer(problem);
        return Done([.. outcomes]);
    }

    private async Task<IResult> WriteItems(HttpRequest request)
    {
        using var share = spaces.Gateway.Memory.Open();
        if (!(await ValueBody.Read(request, RestoreBatch.MaxBytes, share)).TryGet(out var body, out var problem))
            return Answer(problem);
        try
        {
            if (ItemBatch.Decode(body) is not { } batch) return Answer(Unreadable);
            TableDocument.CheckSaved(batch.Table);
            return Done(await tables.Write(batch));
        }
        catch (TableException failure)
        {
            return Answer(failure);
        }
    }

    private async Task<IResult> Journal(string bucket, CancellationToken cancelled)
    {
        if (!BucketName.TryCreate(bucket, out var name, out var wrong)) return Answer(Problem.Wrong(wrong));
        return (await _journals.In(name, cancelled)).TryGet(out var found, out var problem)
            ? ApiResults.Of(new RestoreJournalResponse(found.Marker, found.IsUnused, found.RestoredFrom))
            : Answer(problem);
    }

    private async Task<IResult> WriteRows(HttpRequest request)
    {
        using var share = spaces.Gateway.Memory.Open();
        if (!(await ValueBody.Read(request, RestoreBatch.MaxBytes, share)).TryGet(out var body, out var problem))
            return Answer(problem);
        if (RowRequest.Decode(body) is not WriteRows { Conditions: [], Deferred: [], PartitionKey.Bucket.IsReserved: false } rows)
            return Answer(Unreadable);
        RequestAccess.Of(request).Detail = $"bucket={rows.PartitionKey.Bucket}";
        return await _keys.Write(rows, request.HttpContext.RequestAborted) is { } failed
            ? Answer(failed)
            : ApiResults.Done();
    }

    private static IResult Done(RestoreOutcome[] outcomes) => ApiResults.Of(new RestoreBatchResponse(
        Outcome: DoneResponse.Done,
        Restored: outcomes.Count(keyOutcome => keyOutcome == RestoreOutcome.Restored),
        Replaced: outcomes.Count(keyOutcome => keyOutcome == RestoreOutcome.Replaced),
        Kept: outcomes.Count(keyOutcome => keyOutcome == RestoreOutcome.Kept)));

    /// <summary>Any other failure may have left a batch incomplete, and is worth a retry.</summary>
    private static IResult Answer(TableException failure) => Answer(
        new Problem(failure.Error.Type is ErrorType.Validation or ErrorType.LimitExceeded ? "ERR" : "UNKNOWN", failure.Message));

    private static IResult Answer(Problem problem) => problem.Code switch
    {
        "UNKNOWN" => ApiResults.Unknown(StatusCodes.Status503ServiceUnavailable, problem.Text),
        ValueBody.TooLarge => ValueResponses.Of(problem with { Text = Unreadable.Text }),
        _ => ValueResponses.Of(problem),
    };
}
