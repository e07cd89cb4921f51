using KvStore.Core.Links;

namespace KvStore.Core.Images;

/// <summary>The limits and delays of image transfers.</summary>
internal sealed record ImageOptions
{
    /// <summary>The largest read that a source accepts.</summary>
    public const int MaxReadBytes = 1 << 20;

    private const int MaxScale = 4;
    private const int ChunksPerRead = 4;

    /// <summary>Chunks stay out of the large object heap, which only a full collection frees. Four fill a link's batch.</summary>
    public int ChunkBytes { get; init; } = 63 << 10;

    /// <summary>The bytes that one transfer may have requested and not yet written, within a site.</summary>
    public int WindowBytes { get; init; } = 1 << 20;

    /// <summary>The limit of a window at any distance.</summary>
    public int MaxWindowBytes { get; init; } = MaxScale << 20;

    /// <summary>The exports that a node holds at once. Each keeps replaced tables on its disk. Further requests wait.</summary>
    public int MaxExports { get; init; } = 4;

    /// <summary>The exports that a node prepares at once. Each occupies a thread.</summary>
    public int MaxPreparing { get; init; } = 2;

    /// <summary>The requests that may wait for an export. Further ones are refused.</summary>
    public int MaxQueued { get; init; } = 1024;

    /// <summary>The wait before a request is repeated. For reads, it doubles until a chunk arrives.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a source waits for the partition's replica or log to capture the image.</summary>
    public TimeSpan CaptureWithin { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The silence after which either side gives up.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The size of one read: whole chunks, and at most half of the window.</summary>
    public int ReadBytes => ChunkBytes * Math.Clamp(WindowOf(TimeSpan.Zero) / 2 / ChunkBytes, 1, ChunksPerRead);

    /// <summary>
    /// Shrinks the windows until those of all exports fit into half of a link. A full link would refuse requests, and drop
    /// chunks, each of which costs a timeout.
    /// </summary>
    public ImageOptions WithinLink(long linkBytes)
    {
        var window = (int)Math.Clamp(linkBytes / 2 / MaxExports, 1, MaxWindowBytes);
        return this with { MaxWindowBytes = window, ChunkBytes = Math.Min(ChunkBytes, window) };
    }

    public int WindowOf(TimeSpan roundTrip) =>
        Math.Min(MaxWindowBytes, WindowBytes * LinkWindow.Scale(roundTrip, milliseconds: 10, MaxScale));
}
