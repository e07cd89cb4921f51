using Akka.Actor;
using KvStore.Core.Elections;
using KvStore.Core.Replication;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>A replica's part in the election of its partition's leader. Owned by a <see cref="ReplicaServer"/>.</summary>
internal sealed class ReplicaVoting(ReplicaContext context, HostedAddress self, ReplicaDriver driver, ReplicaCalls calls)
{
    public LeaderProtocol.PreVoteCast PreVoteOn(LeaderProtocol.RequestPreVote request)
    {
        var ring = context.Ring;
        var primaries = ring.PreferenceList(self.Partition, ring.Replicas);
        var view = new PartitionView(primaries, context.IsReachable, context.Peers.Health.IsSlow, driver.Now.Now);
        var vote = PreVote.Of(driver.Replica.Promised, view) with
        {
            IsDiskStalled = context.Disk.Health.Delay >= context.Settings.Timeouts.SlowNode,
        };
        return new LeaderProtocol.PreVoteCast(context.Self, self.Partition, request.Round, vote);
    }

    /// <summary>Promises the term of a leader's read, and then has the replica handle the read again.</summary>
    public void ReadAfterPromise(ReplicaProtocol.ReadReplica read, IActorRef sender)
    {
        var call = calls.Add(result =>
        {
            if (result is not ReplicaEffect.Refused refused) self.Tell(read, sender);
            else sender.Tell(new ReplicaProtocol.ReplicaRefused(context.Self, refused.Refusal, refused.Fence));
        });
        driver.Replica.OnPromise(call, read.Term, driver.Effects);
    }
}
