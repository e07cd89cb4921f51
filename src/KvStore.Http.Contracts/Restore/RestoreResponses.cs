using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Restore;

/// <summary>The response to <c>GET /v1/restore</c>.</summary>
/// <param name="Ring">In the wire format.</param>
/// <param name="ValueBytes">The size of the largest value that a restore may write.</param>
/// <param name="Note">The record of an earlier restore, or empty.</param>
internal sealed record RestoreTargetResponse(byte[] Ring, int ValueBytes, string? BucketWithKeys, ReadOnlyMemory<byte> Note)
    : ApiResponse
{
    /// <summary>The node's time, in milliseconds since 1970. Release 0.5.0 omits it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Time { get; init; }
}

/// <summary>The response to <c>GET /v1/restore/occupied</c>.</summary>
/// <param name="CreatedAt">The creation of a table that exists, in milliseconds since 1970; otherwise null.</param>
internal sealed record OccupiedResponse(bool Occupied, long? CreatedAt) : ApiResponse;

/// <summary>The response to <c>GET /v1/restore/journal</c>.</summary>
/// <param name="Marker">Empty if the bucket has no journal.</param>
internal sealed record RestoreJournalResponse(ReadOnlyMemory<byte> Marker, bool Unused, string RestoredFrom) : ApiResponse;

/// <summary>The response to a batch of keys or items.</summary>
internal sealed record RestoreBatchResponse(string Outcome, int Restored, int Replaced, int Kept) : ApiResponse;
