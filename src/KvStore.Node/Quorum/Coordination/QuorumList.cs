using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Lists one page of a bucket's keys by performing the effects of its <see cref="ListOperation"/>. A child of the coordinator
/// that lives for one request. An exception stops it, and the client's request then times out.
/// </summary>
internal sealed class QuorumList : ReceiveActor, IWithTimers
{
    private readonly RequestContext _context;
    private readonly PreferenceList _preferenceList;
    private readonly ClientProtocol.ListKeys _request;
    private readonly IActorRef _client;
    private readonly ListOperation _operation;
    private readonly List<ListEffect> _effects = [];

    public QuorumList(
        RequestContext context, PreferenceList preferenceList, int partitionCount, BucketDefinition bucket, Listing listing)
    {
        _context = context;
        _preferenceList = preferenceList;
        _request = listing.Request;
        _client = listing.Client;
        _operation = new ListOperation(preferenceList, bucket, partitionCount, bucket.Quorum, context.IsRoutable)
        {
            StatesFrom = _request.Stored is null ? null : context.Self,
        };
        Receive<ReplicaProtocol.ReplicaListed>(m => Do(() => _operation.OnPage(m.Node, m.Page, _effects)));
        Receive<ReplicaProtocol.ReplicaRefused>(m => Do(() => OnRefused(m)));
        Receive<CurrentRing.RingChanged>(m => Do(() => OnRing(m.Ring)));
        Receive<Slow>(_ => Do(() => _operation.OnSlow(_effects)));
        Receive<Deadline>(_ => Do(() => _operation.OnTimeout(_effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        RequestContext context, PreferenceList preferenceList, int partitionCount, BucketDefinition bucket, Listing listing) =>
        LocalProps.Of(() => new QuorumList(context, preferenceList, partitionCount, bucket, listing));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(Slow.Instance, Slow.Instance, _context.Timeouts.Replica);
        Timers.StartSingleTimer(Deadline.Instance, Deadline.Instance, _request.Budget);
        Do(() => _operation.Start(_effects));
    }

    protected override void PostStop() => Context.Parent.Tell(RequestEnded.Instance);

    private void OnRefused(ReplicaProtocol.ReplicaRefused refused)
    {
        if (refused.Refusal == Refusal.StaleEpoch) _operation.OnStale(refused.Node, refused.Epoch, _effects);
        else _operation.OnRefused(refused.Node, _effects);
    }

    /// <summary>
    /// Continues under the newer ring, unless the bucket was dropped or emptied meanwhile: its keys may now be placed
    /// differently.
    /// </summary>
    private void OnRing(Ring ring)
    {
        if (ring.Buckets.Admits(_request.Bucket, _preferenceList.Epoch))
            _operation.OnPreferenceList(ring.PreferenceList(_preferenceList.Partition, _preferenceList.N), _effects);
        else _operation.OnTimeout(_effects);
    }

    private void Do(Action step)
    {
        step();
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
    }

    private void Perform(ListEffect effect)
    {
        switch (effect)
        {
            case ListEffect.SendList ask:
                _context.ReplicasOf(ask.Node).Tell(new ReplicaProtocol.ListReplica(
                    ask.Epoch, _preferenceList.Partition, _request.Bucket, _request.From, _request.Max, _request.Budget)
                {
                    Only = _request.Only,
                    Pattern = _request.Pattern,
                    Stored = _request.Stored is { } range ? range with { OmitsStates = ask.OmitsStates } : null,
                });
                break;
            case ListEffect.RefreshRing refresh:
                _context.RingOwner.Tell(new RingCommands.AwaitEpoch(refresh.From, refresh.AtLeast));
                break;
            case ListEffect.Reply reply:
                _client.Tell(new ClientProtocol.KeysListed(_request.Request, reply.Outcome));
                Context.Stop(Self);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>A list request and its client.</summary>
    public sealed record Listing(ClientProtocol.ListKeys Request, IActorRef Client);

    private sealed class Slow : ILocalMessage
    {
        public static readonly Slow Instance = new();
    }

    private sealed class Deadline : ILocalMessage
    {
        public static readonly Deadline Instance = new();
    }
}
