using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>
/// Stores registers in a cluster at version 3, with the messages that a leader of an earlier release sends to the acceptors.
/// </summary>
internal sealed class RegisterWriter(World world, SimulatedCluster cluster)
{
    /// <summary>Stores a value on the key's primaries, except on the node <paramref name="missedBy"/>.</summary>
    public async Task<RegisterValue> Write(BucketKey key, string text, ulong version = 1, int? missedBy = null)
    {
        var (ring, value) = (cluster.Ring(0)!, new RegisterValue(Encoding.UTF8.GetBytes(text), version, []));
        var ballot = new Ballot(ring.Epoch, version, ring.Members[0].Id, 0);
        await Send(key, new ReplicaProtocol.AcceptRegister(ring.Epoch, ring.PartitionOf(key), key, ballot, value), missedBy);
        return value;
    }

    /// <summary>Stores what remains of a key that was deleted at this version, and then purged.</summary>
    public Task WriteFloor(BucketKey key, ulong version)
    {
        var (ring, floor) = (cluster.Ring(0)!, new RegisterFloor(Ballot.None, version));
        return Send(key, new ReplicaProtocol.RaiseFloor(ring.Epoch, ring.PartitionOf(key), floor), missedBy: null);
    }

    private async Task Send(BucketKey key, IWireMessage message, int? missedBy)
    {
        var ring = cluster.Ring(0)!;
        var list = ring.PreferenceList(key, ring.Buckets.Find(key.Bucket)!.Quorum.N);
        for (var node = 0; node < cluster.Count; node++)
        {
            if (node == missedBy || !list.IsPrimary(cluster.Node(node)!.Settings.Id)) continue;
            // An acceptor refuses requests until it has opened.
            while (await cluster.Replicas(node).Ask<IWireMessage>(message, Timeout.InfiniteTimeSpan)
                is ReplicaProtocol.ReplicaRefused)
                await world.Delay(TimeSpan.FromMilliseconds(10));
        }
    }
}
