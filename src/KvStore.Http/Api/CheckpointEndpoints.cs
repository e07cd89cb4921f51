using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Backups;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Node.Disk;
using KvStore.Ports.Runtime;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes that <c>kv backup</c> uses to take a checkpoint, download its files and drop it.</summary>
internal sealed class CheckpointEndpoints
{
    public const int MaxHolderLength = NodeLog.MaxNameLength;

    /// <summary>The maximum number of concurrent requests that access the disk. Each has its own thread.</summary>
    public const int MaxAtWork = 16;

    /// <summary>A checksum costs about this many times less than a download of the same file.</summary>
    private const int ChecksumsPerCopy = 4;

    private readonly NodeCheckpoints? _checkpoints;
    private int _atWork;

    private CheckpointEndpoints(NodeCheckpoints? checkpoints) => _checkpoints = checkpoints;

    /// <param name="routes">The HTTP listener's routes.</param>
    /// <param name="checkpoints">Null for a node without a disk.</param>
    /// <param name="pace">Slows downloads and checksums down while they delay requests.</param>
    public static void Map(IEndpointRouteBuilder routes, NodeCheckpoints? checkpoints, BackgroundPace? pace = null)
    {
        var listener = new CheckpointEndpoints(checkpoints);
        LogEndpoints.Map(routes, listener);
        routes.MapRead("/v1/checkpoints", () => List(checkpoints)).Needs(RouteRule.Admin).Returns<CheckpointListResponse>();
        routes.MapPost("/v1/checkpoints", (string holder, bool? onlyForHints, string? log, int? maxClusterVersion) =>
            listener.AtDisk(all => Take(all, holder, onlyForHints ?? false, log, maxClusterVersion)))
            .Needs(RouteRule.Change("checkpoint create", "holder", "onlyForHints", "log")).Returns<CheckpointResponse>();
        routes.MapPost("/v1/checkpoints/{id}/renew", (string id) => checkpoints?.Renew(id) is null ? Gone() : ApiResults.Done())
            .Needs(RouteRule.Admin).Returns<DoneResponse>();
        routes.MapRead("/v1/checkpoints/{id}/files/{name}", async (HttpRequest request, string id, string name) =>
        {
            if (pace is not null && request.GetTypedHeaders().Range?.Ranges.FirstOrDefault() is { From: { } from, To: { } to })
                await ListenerRuntime.Machine.Time.Delay(
                    pace.Take(PacedWork.Backup, Math.Clamp(to - from, 0, int.MaxValue)));
            return await listener.AtDisk(all =>
                all.PathOf(id, name) is { } path ? Results.File(OpenShared(path), enableRangeProcessing: true) : Gone());
        }).Needs(RouteRule.Admin).Returns(ResponseShape.Bytes);
        routes.MapRead("/v1/checkpoints/{id}/checksums/{name}", (string id, string name) => listener.AtDisk(all =>
            all.PathOf(id, name) is { } path
                ? ApiResults.Of(new ChecksumResponse(Checksum.Of(RealFileSystem.Instance, path, Yield)))
                : Gone())).Needs(RouteRule.Admin).Returns<ChecksumResponse>();
        routes.MapDelete("/v1/checkpoints/{id}", (string id) => listener.AtDisk(all =>
        {
            all.Drop(id);
            return ApiResults.Done();
        })).Needs(RouteRule.Change("checkpoint drop", "id")).Returns<DoneResponse>();

#pragma warning disable RS0030 // Paces the thread that reads the files.
        void Yield(int bytes) => Thread.Sleep(pace?.Take(PacedWork.Backup, bytes / ChecksumsPerCopy) ?? TimeSpan.Zero);
#pragma warning restore RS0030
    }

    private static IResult List(NodeCheckpoints? checkpoints)
    {
        var entries = (checkpoints?.All ?? []).Select(held =>
            new CheckpointListResponse.Entry(held.Checkpoint.Id, held.Holder, held.Checkpoint.Files.Sum(file => file.Bytes)));
        return ApiResults.Of(new CheckpointListResponse([.. entries]));
    }

    private static IResult Take(NodeCheckpoints all, string holder, bool onlyForHints, string? log, int? maxClusterVersion)
    {
        if (!NodeLog.IsName(holder))
            return RingEndpoints.Malformed(
                $"holder must have 1 to {MaxHolderLength} letters, digits and dashes. Nothing was changed.");
        if (log is not (null or "none" or "once" or "follow"))
            return RingEndpoints.Malformed("log must be none, once or follow. Nothing was changed.");
        var use = Enum.Parse<LogUse>(log ?? "none", ignoreCase: true);

        // A kv that follows without stating its version is too old, and is refused. Other programs need not state one.
        var isFollowerOfKv = use == LogUse.Follow && holder.StartsWith(FollowOptions.ReaderPrefix, StringComparison.Ordinal);
        all.RequireReadableBy(maxClusterVersion ?? (isFollowerOfKv ? ClusterVersion.First : ClusterVersion.Most));
        return ApiResults.Of(new CheckpointResponse(all.Take(holder, onlyForHints, use)));
    }

    /// <summary>Runs the work on a dedicated thread, because socket and actor threads must not block on the disk.</summary>
    public async Task<IResult> AtDisk(Func<NodeCheckpoints, IResult> work)
    {
        if (_checkpoints is null)
            return ApiResults.Refused(
                StatusCodes.Status409Conflict,
                "This node keeps its data in memory, and has no files to copy. Nothing was changed. Use kv export.");
        try
        {
            return Interlocked.Increment(ref _atWork) > MaxAtWork
                ? ApiResults.Refused(
                    StatusCodes.Status503ServiceUnavailable,
                    "Too many checkpoint requests are in progress. Nothing was changed. Try again.")
                : await Task.Factory.StartNew(
                    () => work(_checkpoints), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        catch (BackupException refused)
        {
            return ApiResults.Refused(StatusCodes.Status409Conflict, refused.Message);
        }
        catch (Exception problem) when (problem is StorageException or IOException or UnauthorizedAccessException)
        {
            return ApiResults.Refused(
                StatusCodes.Status500InternalServerError,
                $"{problem.Message.TrimEnd('.')}. No data was changed. Check this node's disk.");
        }
        finally
        {
            Interlocked.Decrement(ref _atWork);
        }
    }

    /// <summary>On Windows, the engine could not otherwise delete the table while it is downloaded.</summary>
    private static FileStream OpenShared(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    private static IResult Gone() => ApiResults.Refused(
        StatusCodes.Status404NotFound,
        "There is no such checkpoint or file: the node may have restarted. Nothing was changed. Begin the backup again.");
}
