using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Strong;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Counting;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Counts the keys of a strong bucket by asking the leader of each partition. A child of the coordinator that lives for one
/// request. It replies when it stops, whatever the reason.
/// </summary>
internal sealed class StrongCount : ReceiveActor
{
    private readonly RequestContext _context;
    private readonly CountStrongKeys _count;
    private readonly IActorRef _client;
    private readonly Queue<PartitionId> _unasked;
    private readonly HashSet<PartitionId> _open;
    private readonly List<PartitionId> _empty = [];
    private KeyTotals _sum;
    private RowCounts _rows;
    private DatabaseSet _vacant = DatabaseSet.All;
    private int _awaited;

    public StrongCount(RequestContext context, CountKeys request, IActorRef client)
    {
        _context = context;
        _client = client;
        _count = new CountStrongKeys(request.Bucket, request.WithRows);
        _open = [.. request.Among ?? context.Ring.Partitions];
        _unasked = new Queue<PartitionId>(_open.Order());
        Receive<Tagged>(OnReply);
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
    }

    public static Props Props(RequestContext context, CountKeys request, IActorRef client) =>
        LocalProps.Of(() => new StrongCount(context, request, client));

    protected override void PreStart()
    {
        SetReceiveTimeout(2 * _context.Timeouts.Request);
        AskMore();
    }

    protected override void PostStop()
    {
        Context.Parent.Tell(RequestEnded.Instance);
        _client.Tell(new KeysCounted(_sum, [.. _open.Order()])
        {
            Vacant = _open.Count == 0 ? _vacant : default,
            Rows = _rows,
            Empty = [.. _empty],
        });
    }

    private void OnReply(Tagged reply)
    {
        _awaited--;
        if (PartitionRequests.ReplyIn(reply.Answer) is { } bytes && _open.Remove(new PartitionId((int)reply.Tag)))
        {
            var (totals, vacant, rows) = CountStrongKeys.ReadReply(bytes);
            _sum = _sum.Plus(totals);
            _vacant = _vacant.Intersect(vacant);
            _rows = _rows.Plus(rows);
            if (totals.Keys == 0) _empty.Add(new PartitionId((int)reply.Tag));
        }
        AskMore();
    }

    private void AskMore()
    {
        for (; _awaited < CountOperation.MaxConcurrentPolls && _unasked.TryDequeue(out var partition); _awaited++)
            Context.Parent.Tell(PartitionRequests.To(partition, _count, _context), new TaggedRef(Self, partition.Value));
        if (_awaited == 0) Context.Stop(Self);
    }
}
