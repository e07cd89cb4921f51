using System.Text.Json.Serialization;
using KvStore.Backups.Full;
using KvStore.Data;

namespace KvStore.Http.Contracts.Backups;

/// <summary>The response to <c>GET /v1/log</c>.</summary>
internal sealed record LogResponse(
    [property: JsonConverter(typeof(BackupJsonConverter<CutMark>))] CutMark Position, long RetainedBytes,
    IReadOnlyList<string> Readers) : ApiResponse;

/// <summary>The response to <c>POST /v1/log/seal</c>.</summary>
internal sealed record SealResponse([property: JsonConverter(typeof(BackupJsonConverter<LogSeal>))] LogSeal Seal) : ApiResponse;
