using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Tables;

/// <summary>Answers reads in a cluster that has never had a table, so that they need not create the tables' bucket.</summary>
internal static class EmptyCatalogue
{
    /// <summary>Returns null if the call needs the bucket.</summary>
    public static CallReply? ReplyTo(TableCall call) => call switch
    {
        FindTable or FindStream => CallReply.Of(CallOutcome.NoSuchTable),
        FindReceipt => CallReply.Of(CallOutcome.NoReceipt),
        ListTables => Done(0, 0),
        ListStreams => Done(0),
        // The shard is open, and its first and next numbers are 1.
        ReadShard => Done(1, 1, 0, 0),
        _ => null,
    };

    /// <summary>
    /// Whether a majority of the catalogue's primaries has no newer ring than this one, which lacks the bucket. A table is
    /// created only by such a majority, so there is none.
    /// </summary>
    public static async Task<bool> IsConfirmed(RequestContext context, Ring ring, Func<IActorRef, object, Task<object>> ask)
    {
        var partition = CatalogueRows.Partition;
        var primaries = ring.PreferenceList(partition, ring.Replicas).Primaries;
        var probe = new LogProtocol.InspectKey(ring.Epoch, partition, PartitionKeys.Of(partition, ring.PartitionCount));
        var needed = (primaries.Length / 2) + (primaries.Contains(context.Self) ? 0 : 1);
        var pending = primaries.Where(IsPeer).Select(node => ask(context.Peers.Link(node), probe)).ToList();
        while (needed > 0 && pending.Count >= needed)
        {
            var replied = await Task.WhenAny(pending);
            pending.Remove(replied);
            if (await replied is ReplicaProtocol.ReplicaRefused(_, Refusal.StaleEpoch, var epoch) && epoch == ring.Epoch)
                needed--;
        }
        return needed == 0;

        bool IsPeer(NodeId node) => node != context.Self && context.Reachability.IsUnsuspected(node);
    }

    private static CallReply Done(params byte[] fields) => new((byte[])[(byte)CallOutcome.Done, .. fields]);
}
