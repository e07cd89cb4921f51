using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Client.Routing;

/// <summary>
/// The order in which nodes are tried as a request's coordinator. Pure.
/// <para>A write starts at the first primary, which would coordinate it anyway. Reads rotate through the primaries, since all
/// serve them equally well. The fallbacks come next, and slow nodes last. Any node accepts any request, at the cost of one
/// extra hop.</para>
/// </summary>
internal static class CoordinatorOrder
{
    /// <param name="ring">The newest known ring.</param>
    /// <param name="key">The request's key.</param>
    /// <param name="isRead">Whether it is a read.</param>
    /// <param name="rotation">A counter that increases with each request.</param>
    /// <param name="isSlow">Selects the slow nodes.</param>
    public static List<NodeId> Of(Ring ring, BucketKey key, bool isRead, ulong rotation, Func<NodeId, bool> isSlow)
    {
        var list = ListOf(ring, key);
        var primaries = list.ServingCandidates;
        var first = isRead ? (int)(rotation % (ulong)primaries.Length) : 0;
        var order = new List<NodeId>(ring.Members.Length);
        var healthy = 0;
        for (var i = 0; i < primaries.Length; i++) Add(primaries[(first + i) % primaries.Length]);
        foreach (var fallback in list.Fallbacks) Add(fallback);
        return order;

        void Add(NodeId node) => order.Insert(isSlow(node) ? order.Count : healthy++, node);
    }

    public static PreferenceList ListOf(Ring ring, BucketKey key) =>
        ring.PreferenceList(key, ring.Buckets.Find(key.Bucket)?.Quorum.N ?? Math.Min(3, ring.Replicas));
}
