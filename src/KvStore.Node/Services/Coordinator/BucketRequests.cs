using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Counting;
using KvStore.Node.PartitionLogs;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>Starts the requests that concern a whole bucket, each in its own actor. Owned by a coordinator actor.</summary>
internal sealed class BucketRequests(RequestContext context, RequestCapacity slots, RequestChildren children)
{
    public void OnList(in RequestEnvelope envelope)
    {
        var request = (ClientProtocol.ListKeys)envelope.Request;
        var client = envelope.ReplyTo;
        if (slots.IsFull) client.Tell(new ClientProtocol.Busy(request.Request));
        else if (context.Ring.Buckets.Find(request.Bucket) is not { } bucket)
            envelope.Refuse(BadRequestCodec.NoBucket(request.Bucket));
        else if (request.Stored is not null && bucket.IsStrong)
            client.Tell(new ClientProtocol.KeysListed(request.Request, new ListOutcome(GetResult.QuorumImpossible, [], null)));
        else if (bucket.IsStrong) children.Start(StrongListing.Props(context, request, client), "list");
        else
        {
            var ring = context.Ring;
            var preferenceList = ring.PreferenceList(ring.PartitionOf(request.From.First), bucket.Quorum.N);
            children.Start(
                QuorumList.Props(context, preferenceList, ring.PartitionCount, bucket, new QuorumList.Listing(request, client)),
                "list");
        }
    }

    public void OnCount(CountKeys request, IActorRef client)
    {
        var ring = context.Ring;
        if ((slots.IsFull && !request.IsUrgent) || ring.Buckets.Find(request.Bucket) is not { } bucket)
            client.Tell(KeysCounted.Nothing(ring.PartitionCount));
        else if (bucket.IsStrong) children.Start(StrongCount.Props(context, request, client), "list");
        else children.Start(QuorumCount.Props(context, bucket, request, client), "list");
    }

    public void OnChangeBucket(ClientProtocol.ChangeBucket request, IActorRef client)
    {
        if (slots.IsFull) client.Tell(new ClientProtocol.Busy(request.Request));
        else children.Start(BucketChangeActor.Props(context.RingOwner, request, client), "bucket");
    }
}
