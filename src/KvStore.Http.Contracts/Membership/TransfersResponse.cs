namespace KvStore.Http.Contracts.Membership;

/// <summary>The response to <c>GET /v1/ring/transfers</c>.</summary>
internal sealed record TransfersResponse(
    IReadOnlyList<int> Filling, IReadOnlyList<TransfersResponse.Fill> Sending, IReadOnlyList<TransfersResponse.Image> Images,
    long ReceivedBytes, long ReceivedBytesPerSecond, long SentBytes, long SentBytesPerSecond, long? RemainingSeconds)
    : ApiResponse
{
    public sealed record Fill(int Partition, string To);

    /// <param name="Kind"><c>keys</c> or <c>rows</c>.</param>
    /// <param name="Direction"><c>in</c> or <c>out</c>.</param>
    /// <param name="TotalBytes">0 until the source has prepared the files.</param>
    public sealed record Image(int Partition, string Kind, string Direction, string Peer, long Bytes, long TotalBytes);
}
