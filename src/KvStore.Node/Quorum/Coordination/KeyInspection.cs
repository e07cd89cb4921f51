using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Reads each replica of a key separately, without a quorum and without read repair, so that an operator can see why a read
/// returns what it does. Thread-safe.
/// </summary>
internal static class KeyInspection
{
    /// <summary>Reads from the primaries (old and new ones while the partition moves) and from up to N fallbacks.</summary>
    /// <param name="preferenceList">The key's preference list.</param>
    /// <param name="key">The key.</param>
    /// <param name="replicasOf">Returns the actor that accepts requests for a node's replicas.</param>
    /// <param name="timeout">The timeout for each node.</param>
    /// <returns>One entry for each node, including those that did not reply, in the order of the preference list.</returns>
    public static Task<ReplicaCopy[]> Ask(
        PreferenceList preferenceList, BucketKey key, Func<NodeId, IActorRef> replicasOf, TimeSpan timeout)
    {
        var asked = preferenceList.Primaries.Concat(preferenceList.WriteTargets).Distinct()
            .Concat(preferenceList.Fallbacks.Take(preferenceList.N));
        return Task.WhenAll(asked.Select(node => Ask(preferenceList, key, node, replicasOf(node), timeout)));
    }

    private static async Task<ReplicaCopy> Ask(
        PreferenceList preferenceList, BucketKey key, NodeId node, IActorRef replicas, TimeSpan timeout)
    {
        var copy = new ReplicaCopy(node, preferenceList.IsPrimary(node));
        try
        {
            return await replicas.Ask<IWireMessage>(
                new ReplicaProtocol.ReadReplica(preferenceList.Epoch, preferenceList.Partition, key, timeout), timeout) switch
            {
                ReplicaProtocol.ReplicaRead read => copy with { Answer = read.Answer },
                ReplicaProtocol.ReplicaRefused refused => copy with { Refusal = refused.Refusal },
                _ => copy,
            };
        }
        catch (AskTimeoutException)
        {
            return copy with { Refusal = Refusal.Expired };
        }
    }
}

/// <summary>One node's reply to the inspection of a key.</summary>
/// <param name="Node">The node.</param>
/// <param name="IsPrimary">True for an old or new primary, false for a fallback.</param>
internal sealed record ReplicaCopy(NodeId Node, bool IsPrimary)
{
    /// <summary>The node's reply, or null if it returned no state.</summary>
    public ReadReply? Answer { get; init; }

    /// <summary>The reason why it returned no state.</summary>
    public Refusal Refusal { get; init; }
}
