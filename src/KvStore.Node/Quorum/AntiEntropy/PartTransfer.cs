using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Gives a peer a replica's prepared parts before an exchange copies any key. An exchange sees no single instant, so it could
/// otherwise pass a key before a commit and the part's record after it, and complete a primary that has neither part nor result.
/// </summary>
internal static class PartTransfer
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Calls back once each part that is stored now has reached the peer or has ended here. If the peer does not store one, it
    /// calls <paramref name="failed"/> instead.
    /// </summary>
    public static void SendPartsFirst(this IUpkeepRequests host, NodeId peer, Action then, Action failed) =>
        SendNext(host, peer, new Queue<PreparedPart>(host.Replica.Reserved.All), then, failed);

    private static void SendNext(IUpkeepRequests host, NodeId peer, Queue<PreparedPart> left, Action then, Action failed)
    {
        while (left.TryDequeue(out var part))
        {
            if (!host.Replica.Reserved.IsStored(part)) continue;
            var store = new ReplicaProtocol.StoreReplica(
                host.Replica.Fence, host.Partition, PartKeys.RecordOf(part.Name.Id),
                new SiblingSet(VersionVector.Of(part.Version.Dot), part.Version), FallbackFor: null, Budget);
            host.Ask(peer, store, reply =>
            {
                if (reply is ReplicaProtocol.ReplicaStored) SendNext(host, peer, left, then, failed);
                else failed();
            });
            return;
        }
        then();
    }
}
