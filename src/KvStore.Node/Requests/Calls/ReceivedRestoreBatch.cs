using KvStore.Core.Calls;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>Validates a batch of keys from a backup, which a leader receives in place of a command.</summary>
internal static class ReceivedRestoreBatch
{
    /// <summary>Returns the reason why the leader rejects the batch, or null if it is valid.</summary>
    public static string? Refusal(RestoreBatch batch, ClientProtocol.RunCommand request, RequestContext context) =>
        Problem(batch, request, context.Ring) is { } problem ? $"{problem} Nothing was done." : null;

    private static string? Problem(RestoreBatch batch, ClientProtocol.RunCommand request, Ring ring)
    {
        if (ring.Buckets.Find(request.Key.Bucket) is not { } bucket) return $"There is no bucket '{request.Key.Bucket}'.";
        var partition = ring.PartitionOf(request.Key);
        return batch.Keys.All(key => ring.PartitionOf(bucket.TokenOf(key.Key)) == partition)
            ? batch.ProblemIn(bucket, RestoreBatch.MaxValueBytes)
            : "The keys of the batch do not have the same leader.";
    }
}
