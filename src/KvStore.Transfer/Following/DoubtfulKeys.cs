using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Following;

/// <summary>
/// Sends the keys of writes with an unknown outcome again, once such a write can no longer take effect. It may have waited in a
/// node's queue, or be stored at only one replica, and would then undo a later removal.
/// </summary>
internal sealed class DoubtfulKeys(Shadow shadow, FollowTarget target, Outages outages)
{
    private const int ReadsAtOnce = 64;

    /// <summary>A node does not begin a write after its request's timeout.</summary>
    private static readonly TimeSpan InFlight = ClusterReader.RequestTimeout + TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Adds the keys that an earlier process may have been sending when it ended.</summary>
    public void AddInterrupted()
    {
        var round = shadow.Changes.Read(out var snapshot);
        snapshot.Dispose();
        shadow.Doubts.Append(round.Keys.Select(static changed => changed with { Names = null }), new WriteBatch());
    }

    /// <summary>Runs until it is canceled.</summary>
    public async Task Run(CancellationToken cancelled)
    {
        while (true)
        {
            while (shadow.Doubts.IsEmpty) await Task.Delay(Pause, cancelled);
            var doubts = shadow.Doubts.Read(out var snapshot);
            snapshot.Dispose();
            await Task.Delay(InFlight, cancelled);
            var ring = await target.Ring();
            await Parallel.ForEachAsync(
                doubts.Keys, new ParallelOptions { MaxDegreeOfParallelism = ReadsAtOnce, CancellationToken = cancelled },
                (doubt, stop) => MergeReplicas(ring, doubt, stop));
            outages.End(this);
            shadow.Changes.Append(doubts.Keys, new WriteBatch());
            shadow.Doubts.Remove(doubts);
        }
    }

    /// <summary>A read of all primaries repairs them, so that the next write replaces what any of them has.</summary>
    private async ValueTask MergeReplicas(Ring ring, ChangedKey doubt, CancellationToken cancelled)
    {
        var bucket = target.BucketOf(ring, doubt.Key);
        if (bucket.IsStrong) return;
        var all = Quorum.Create(bucket.Quorum.N, r: bucket.Quorum.N, bucket.Quorum.W, sloppy: false);
        var key = new BucketKey(bucket.Name, Key.Create(doubt.Key.Name));
        while (true)
        {
            var call = new ReadCall(key, new GetOptions { Quorum = all }, ClusterReader.RequestTimeout);
            var read = await target.Client.Send(call, cancelled);
            if (read.Problem.Length == 0 || read.Status == ReadStatus.WrongType) return;
            outages.Report(this, "Some writes have an unknown outcome, and checking their keys needs all nodes of KvStore.");
            await Task.Delay(InFlight, cancelled);
        }
    }
}
