using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>
/// Reads each primary's copy of a strong key separately, for an operator. It changes nothing. Thread-safe.
/// </summary>
internal static class StrongInspection
{
    /// <summary>Returns one entry for each primary, including those that did not reply.</summary>
    public static Task<InspectedCopy[]> Ask(KvNode node, Ring ring, PreferenceList preferenceList, BucketKey key) =>
        Task.WhenAll(preferenceList.Primaries.Union(preferenceList.WriteTargets)
            .Select(primary => Ask(node, ring, preferenceList.Partition, key, primary)));

    private static async Task<InspectedCopy> Ask(KvNode node, Ring ring, PartitionId partition, BucketKey key, NodeId primary)
    {
        var copy = new InspectedCopy(primary);
        var inspect = new LogProtocol.InspectKey(ring.Epoch, partition, key);
        try
        {
            return With(copy, await node.LogOf(primary, partition).Ask(inspect, node.Settings.Timeouts.Replica));
        }
        catch (AskTimeoutException)
        {
            return copy with { Refusal = Refusal.Expired };
        }
    }

    private static InspectedCopy With(InspectedCopy copy, object reply) => reply switch
    {
        LogProtocol.KeyInspected row => copy with { Copy = row.Copy, Slot = row.Slot, IsCopying = !row.IsComplete },
        ReplicaProtocol.ReplicaRefused refused => copy with { Refusal = refused.Refusal },
        _ => copy,
    };
}

/// <summary>One primary's reply to a <see cref="StrongInspection"/>.</summary>
internal sealed record InspectedCopy(NodeId Node)
{
    /// <summary>Null if the node has no record of the key, or did not reply.</summary>
    public StrongCopy? Copy { get; init; }

    /// <summary>The last slot that the node's log has applied; null if it did not reply.</summary>
    public ulong? Slot { get; init; }

    /// <summary>Whether the node's log is taking a copy, so that its rows may be stale.</summary>
    public bool IsCopying { get; init; }

    public Refusal Refusal { get; init; }
}
