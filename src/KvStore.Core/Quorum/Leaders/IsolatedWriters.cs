using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Leaders;

/// <summary>Distinguishes the leaders that may run batches on the same keys during a network partition.</summary>
internal static class IsolatedWriters
{
    /// <summary>
    /// Returns the number of a leader without a term, which no other member of the ring has. Returns 0 if no other leader
    /// can complete a batch without this one's replica.
    /// </summary>
    public static uint NumberOf(NodeId self, Ring ring, Quorum quorum)
    {
        var members = ring.Members;
        var primaries = Math.Min(quorum.N, ring.Members.Length);
        var hasFallbacks = quorum.Sloppy && members.Length > primaries;
        if (primaries == 1 || (!hasFallbacks && quorum.W >= primaries)) return 0;
        return 1 + (uint)members.TakeWhile(member => member.Id != self).Count();
    }
}
