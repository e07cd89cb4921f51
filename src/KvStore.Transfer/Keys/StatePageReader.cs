using System.Collections.Concurrent;
using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Loading;
using KvStore.Wire;

namespace KvStore.Transfer.Keys;

/// <summary>Requests pages of states, each from a primary of its partition, which saves a transfer. Thread-safe.</summary>
internal sealed class StatePageReader(KvClient client, RetryPolicy retries, CancellationToken cancelled)
{
    /// <summary>The nodes whose last page has failed.</summary>
    private readonly ConcurrentDictionary<NodeId, bool> _avoided = [];

    public async Task<StoredPage> Read(BucketDefinition bucket, PartitionId partition, StoredRange range) =>
        (await retries.Until(() => Ask(bucket, partition, range), ProblemOf)).Page!.Stored!;

    /// <summary>An empty reply must not pass for the end of a partition.</summary>
    private static string ProblemOf(ListResult listed) =>
        listed.Page is { Stored: null } ? "A node has replied without the values." : listed.Problem;

    private async Task<ListResult> Ask(BucketDefinition bucket, PartitionId partition, StoredRange range)
    {
        var ring = await client.GetRingAsync();
        var primaries = ring.PreferenceList(partition, bucket.Quorum.N).Primaries;
        var members = ring.Members.Select(member => member.Id).ToList();
        if (members.TrueForAll(_avoided.ContainsKey)) _avoided.Clear();
        var node = primaries.Concat(members).FirstOrDefault(one => !_avoided.ContainsKey(one), primaries[0]);
        var from = ScanPosition.Of(partition, ring.PartitionCount);
        var call = new ListCall(bucket.Name, from, WireLimits.MaxList, members.IndexOf(node), ClusterReader.RequestTimeout)
        {
            Stored = range,
        };
        var listed = await client.Send(call, cancelled);
        if (listed.Page is null) _avoided[node] = true;
        return listed;
    }
}
