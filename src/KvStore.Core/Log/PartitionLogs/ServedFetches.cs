using System.Collections.Concurrent;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Sizes a node's replies to fetches. A log gets one reply per round trip, so one that keeps fetching from another site gets
/// larger replies while few others do, and smaller ones while many do. Together they are about as large as those of a full
/// <see cref="FetchBudget"/> within a site. Thread-safe.
/// </summary>
internal sealed class ServedFetches(int limit)
{
    /// <summary>Shorter than the timeout of a fetch, so a reply that was too large for the link is not repeated.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMilliseconds(750);

    private readonly ConcurrentDictionary<(PartitionId, NodeId), TimeSpan> _servedAt = new();

    /// <summary>Records a fetch, and returns the limits of its reply.</summary>
    public LogOptions LimitsFor(NodeId requester, LogOptions options, in LogView view)
    {
        var most = FetchBudget.ScaleOf(view.Distances.PresumedRoundTripTo(requester));
        if (most == 1) return options;
        foreach (var served in _servedAt)
        {
            if (view.Now - served.Value >= Recent) _servedAt.TryRemove(served);
        }
        var continues = _servedAt.ContainsKey((view.Partition, requester));
        _servedAt[(view.Partition, requester)] = view.Now;
        var fetching = Math.Max(1, _servedAt.Count);
        if (fetching > limit)
        {
            var share = options.FetchBytes / most;
            return options with { FetchBytes = share, PageBytes = Math.Min(options.PageBytes, share) };
        }
        var scale = continues ? Math.Min(limit / fetching, most) : 1;
        return options with { FetchBytes = scale * options.FetchBytes, PageBytes = scale * options.PageBytes };
    }
}
