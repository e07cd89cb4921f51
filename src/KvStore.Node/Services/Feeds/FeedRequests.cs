using Akka.Actor;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Sending;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>Sends the requests of all change feeds that a node serves. Thread-safe.</summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="sender">Makes the attempts, and counts them as load.</param>
/// <param name="ownLists">This node's <see cref="ChangeListsActor"/>.</param>
/// <param name="session">A number that no other sender of commands has.</param>
internal sealed class FeedRequests(RequestContext context, RequestSender sender, IActorRef ownLists, ulong session)
{
    private readonly SessionNumbers _numbers = new();

    public RequestContext Context => context;

    public TimeProvider Time => sender.Time;

    public TimeSpan Now => context.Alarms.Now;

    public TimeSpan Timeout => context.Timeouts.Request;

    /// <summary>The id of a read or a listing, which no node remembers.</summary>
    public RequestId AnyId => new(session, 1);

    public Task Delay(TimeSpan pause) => new PendingReply(context.Alarms, sender.Queue, pause).Reply;

    public Task<object> Ask(IActorRef recipient, object request, TimeSpan timeout) =>
        PendingReply.Ask(context.Alarms, sender.Queue, recipient, request, timeout);

    /// <summary>Returns the last reply to a read or a listing, or null after a timeout.</summary>
    public Task<IWireMessage?> Send(ClientProtocol.IClientRequest request) =>
        new PendingInternalRequest(sender, RequestKind.Plain, Now + Timeout).Run(request);

    /// <summary>Like <see cref="Send"/>, for a command on one key.</summary>
    public async Task<IWireMessage?> Run(BucketKey key, Invocation command, int replyLimit)
    {
        var id = new RequestId(session, _numbers.Begin());
        try
        {
            var request = new ClientProtocol.RunCommand(id, key, InvocationCodec.Encode(command), Timeout)
            {
                Settled = _numbers.Settled,
                ReplyLimit = replyLimit,
            };
            return await new PendingInternalRequest(sender, RequestKind.Command, Now + Timeout).Run(request);
        }
        finally
        {
            _numbers.End(id.Sequence);
        }
    }

    /// <summary>Returns the next page of each list whose node answers in time.</summary>
    /// <param name="ring">The ring, whose members the cursors have.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="cursors">The cursors.</param>
    /// <param name="spare">The number of lists without which a reader is still current.</param>
    public async Task<Dictionary<NodeId, ListPage>> ReadLists(
        Ring ring, BucketName bucket, IReadOnlyList<ListCursor> cursors, int spare)
    {
        // Each key that a slow node has listed would wait for that node.
        var skipsSlow = cursors.Count(cursor => !context.IsHealthy(cursor.Node)) <= spare;
        var asked = cursors.Where(cursor => (skipsSlow ? context.IsHealthy : context.IsRoutable)(cursor.Node)).ToList();
        var replies = await Task.WhenAll(asked.Select(cursor => Ask(
            cursor.Node == context.Self ? ownLists : context.Peers.Link(cursor.Node),
            new ChangeListProtocol.ListChanges(bucket, ring.Epoch, cursor.After, cursor.Through),
            context.Timeouts.Replica + context.Peers.Distances.AllowanceFor(cursor.Node))));
        var pages = new Dictionary<NodeId, ListPage>();
        foreach (var (cursor, reply) in asked.Zip(replies))
        {
            if (reply is ChangeListProtocol.ChangesListed { Page: { } page }) pages[cursor.Node] = page;
        }
        return pages;
    }
}
