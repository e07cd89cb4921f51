using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Counting;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Counting;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Counts the keys of a bucket by performing the effects of its <see cref="CountOperation"/>. A child of the coordinator that
/// lives for one request. It replies when it stops, whatever the reason.
/// </summary>
internal sealed class QuorumCount : ReceiveActor, IWithTimers
{
    /// <summary>The longest that a primary which has just stopped responding delays the count.</summary>
    private static readonly TimeSpan AskAllAfter = TimeSpan.FromMilliseconds(200);

    private readonly RequestContext _context;
    private readonly CountKeys _request;
    private readonly IActorRef _client;
    private readonly CountOperation _operation;
    private readonly List<CountEffect> _effects = [];
    private DatabaseSet _vacant = DatabaseSet.All;
    private KeysCounted? _answer;

    public QuorumCount(RequestContext context, BucketDefinition bucket, CountKeys request, IActorRef client)
    {
        _context = context;
        _request = request;
        _client = client;
        var isAsked = request.RequiredMembers is { } members ? members.Contains : context.IsRoutable;
        _operation = new CountOperation(() => context.Ring, bucket.Quorum, request.IsEstimate, isAsked, request.Among)
        {
            NeedsEveryPrimary = request.RequiredMembers is not null,

            // With sites, the nearest primaries reply first if all are asked.
            FewestFrom = request.RequiredMembers is null && !context.Ring.HasSites ? context.Self : null,
        };
        Receive<Tagged>(m => Do(() => OnAnswer(m.Tag, m.Answer)));
        Receive<Late>(_ => Do(() => _operation.OnLate(_effects)));
        Receive<Slow>(_ => Do(() => _operation.OnSlow(_effects)));
        Receive<Deadline>(_ => Do(() => _operation.OnTimeout(_effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RequestContext context, BucketDefinition bucket, CountKeys request, IActorRef client) =>
        LocalProps.Of(() => new QuorumCount(context, bucket, request, client));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(Late), new Late(), AskAllAfter);
        Timers.StartSingleTimer(nameof(Slow), new Slow(), _context.Timeouts.Replica);
        Timers.StartPeriodicTimer(nameof(Deadline), new Deadline(), _context.Timeouts.Request);
        Do(() => _operation.Start(_effects));
    }

    protected override void PostStop()
    {
        Context.Parent.Tell(RequestEnded.Instance);
        _client.Tell(_answer ?? KeysCounted.Nothing(_context.Ring.PartitionCount));
    }

    private void OnAnswer(long poll, object answer)
    {
        if (answer is ReplicaProtocol.ReplicaCounted counted)
        {
            _vacant = _vacant.Intersect(counted.Vacant);
            _operation.OnAnswer(poll, counted.Node, counted.Tally, _effects);
        }
        // The other primaries could agree that a paused bucket is empty.
        else if (answer is ReplicaProtocol.ReplicaRefused { Refusal: Refusal.Reserved }) Context.Stop(Self);
        else if (answer is ReplicaProtocol.ReplicaRefused refused) _operation.OnAnswer(poll, refused.Node, tally: null, _effects);
    }

    private void Do(Action step)
    {
        step();
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
    }

    private void Perform(CountEffect effect)
    {
        switch (effect)
        {
            case CountEffect.SendCount ask:
                var countRequest = new ReplicaProtocol.CountReplica(
                    ask.Epoch, ask.Partition, _request.Bucket, _request.IsEstimate);
                _context.ReplicasOf(ask.Node).Tell(countRequest, new TaggedRef(Self, ask.Poll));
                break;
            case CountEffect.Reply reply:
                _answer = new KeysCounted(reply.Sum, reply.Open)
                {
                    Vacant = reply.HasQuorums ? _vacant : default,
                    Empty = reply.Empty,
                };
                Context.Stop(Self);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private sealed class Late : ILocalMessage;

    private sealed class Slow : ILocalMessage;

    private sealed class Deadline : ILocalMessage;
}
