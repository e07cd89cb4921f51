using KvStore.Core.Links;

namespace KvStore.Core.HandoffStreams;

/// <summary>Settings for streaming a partition.</summary>
internal sealed record HandoffOptions
{
    private const int MaxScale = 4;

    /// <summary>The number of streams of one source that each get a whole <see cref="Window"/> in a cluster with sites.</summary>
    private const int FullStreams = 16;

    /// <summary>The approximate size of a batch, in bytes. A link splits a message of more than 256 KiB.</summary>
    public int BatchBytes { get; init; } = 224 << 10;

    /// <summary>The maximum number of unacknowledged batches in a cluster without sites.</summary>
    public int Window { get; init; } = 4;

    /// <summary>
    /// The time that the receiver waits for a batch before it requests the stream again from its stored position.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The largest window of any source.</summary>
    public int MaxWindow => MaxScale * Window;

    /// <summary>
    /// Shrinks the batches until the windows of all streams fit into half of a link. No rate limits an idle source, and a full
    /// link would refuse requests, and drop batches, each of which costs a timeout.
    /// </summary>
    public HandoffOptions WithinLink(long linkBytes) =>
        this with { BatchBytes = (int)Math.Min(BatchBytes, linkBytes / 2 / (FullStreams * Window)) };

    /// <summary>Returns the window of one stream in a cluster with sites. The streams of a source share a fixed total.</summary>
    public (int Batches, int BytesEach) WindowOf(TimeSpan roundTrip, int streams)
    {
        var share = FullStreams * Window * BatchBytes / Math.Max(1, streams);
        var most = Window * LinkWindow.Scale(roundTrip, milliseconds: 10, MaxScale);
        return (Math.Clamp(share / BatchBytes, 1, most), Math.Min(share, BatchBytes));
    }
}
