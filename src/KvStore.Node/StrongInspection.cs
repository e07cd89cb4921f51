using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>
/// Reads each primary's copy of a strong key separately, for an operator: its row in the partition's log, or its register if it
/// has not been migrated. It changes nothing, and no ballot is promised. Thread-safe.
/// </summary>
internal static class StrongInspection
{
    /// <summary>Returns one entry for each primary, including those that did not reply.</summary>
    public static Task<InspectedCopy[]> Ask(KvNode node, Ring ring, PreferenceList preferenceList, BucketKey key) =>
        Task.WhenAll(preferenceList.Primaries.Union(preferenceList.WriteTargets)
            .Select(primary => Ask(node, ring, preferenceList.Partition, key, primary)));

    private static async Task<InspectedCopy> Ask(KvNode node, Ring ring, PartitionId partition, BucketKey key, NodeId primary)
    {
        var (copy, timeout) = (new InspectedCopy(primary), node.Settings.Timeouts.Replica);
        try
        {
            if (ring.LogsSince is not null)
            {
                copy = With(copy,
                    await node.LogOf(primary, partition).Ask(new LogProtocol.InspectKey(ring.Epoch, partition, key), timeout));
                if (copy is not { Copy: null, Refusal: Refusal.None } || !ring.IsMigratingBucket(ring.Buckets.Find(key.Bucket)!))
                    return copy;
            }
            var read = new ReplicaProtocol.ReadRegister(ring.Epoch, partition, key, Ballot.None);
            return With(copy, await node.ReplicasOf(primary).Ask(read, timeout));
        }
        catch (AskTimeoutException)
        {
            return copy with { Refusal = Refusal.Expired };
        }
    }

    private static InspectedCopy With(InspectedCopy copy, object reply) => reply switch
    {
        LogProtocol.KeyInspected row => copy with { Copy = row.Copy, Slot = row.Slot, IsCopying = !row.IsComplete },
        ReplicaProtocol.RegisterAnswered { Reply: AcceptorReply<RegisterValue>.ReadReply { Value: { } value } register } =>
            copy with { Copy = RegisterImport.CopyOf(value), Slot = null, Accepted = register.AcceptedAt },
        ReplicaProtocol.ReplicaRefused refused => copy with { Refusal = refused.Refusal },
        _ => copy,
    };
}

/// <summary>One primary's reply to a <see cref="StrongInspection"/>.</summary>
internal sealed record InspectedCopy(NodeId Node)
{
    /// <summary>Null if the node has no record of the key, or did not reply.</summary>
    public StrongCopy? Copy { get; init; }

    /// <summary>The last slot that the node's log has applied; null for a register.</summary>
    public ulong? Slot { get; init; }

    /// <summary>The ballot of a register's value; null for a row.</summary>
    public Ballot? Accepted { get; init; }

    /// <summary>Whether the node's log is taking a copy, so that its rows may be stale.</summary>
    public bool IsCopying { get; init; }

    public Refusal Refusal { get; init; }
}
