using System.Text.Json.Serialization;
using KvStore.Backups.Full;

namespace KvStore.Http.Contracts.Backups;

/// <summary>The response to <c>GET /v1/checkpoints</c>.</summary>
internal sealed record CheckpointListResponse(IReadOnlyList<CheckpointListResponse.Entry> Checkpoints) : ApiResponse
{
    public sealed record Entry(string Id, string Holder, long Bytes);
}

/// <summary>The response to <c>POST /v1/checkpoints</c>.</summary>
/// <param name="Checkpoint">Null if it was requested only for hints, and the node has none.</param>
internal sealed record CheckpointResponse(
    [property: JsonConverter(typeof(BackupJsonConverter<Checkpoint>))] Checkpoint? Checkpoint) : ApiResponse;

/// <summary>The response to <c>GET /v1/checkpoints/{id}/checksums/{name}</c>.</summary>
internal sealed record ChecksumResponse(string Sha256) : ApiResponse;
