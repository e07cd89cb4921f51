using System.Buffers.Binary;
using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Registers;

/// <summary>
/// Rewrites one strong key unchanged while its partition moves, so that the new primaries have it. It performs the effects of one
/// <see cref="RegisterRewrite"/> and stops. Client requests do not use it: they run on the key's leader.
/// </summary>
internal sealed class RegisterRewriteActor : ReceiveActor, IWithTimers
{
    private readonly RequestContext _context;
    private PreferenceList _preferenceList;
    private readonly Rewrite _request;
    private readonly IActorRef _requester;
    private readonly RegisterRewrite _rewrite;
    private readonly List<RegisterRewriteEffect> _effects = [];
    private readonly TimeSpan _began = Now;
    private uint _draws;

    public RegisterRewriteActor(RequestContext context, PreferenceList preferenceList, Rewrite request, IActorRef requester)
    {
        (_context, _preferenceList, _request, _requester) = (context, preferenceList, request, requester);
        _rewrite = new RegisterRewrite(preferenceList, Now + request.Budget, context.Ballots, new RegisterOptions())
        {
            // Reachability comes from gossip, not from link state, so that a reconnecting link does not fail the request.
            IsUnsuspected = context.Reachability.IsUnsuspected,
        };
        Receive<ReplicaProtocol.RegisterAnswered>(m => Do(() => _rewrite.OnReply(m.Node, m.Reply, NextRandom(), _effects)));
        Receive<ReplicaProtocol.ReplicaRefused>(
            m => Do(() => _rewrite.OnStaleRing(m.Node, m.Epoch, _effects)), m => m.Refusal == Refusal.StaleEpoch);
        Receive<ReplicaProtocol.ReplicaRefused>(
            m => Do(() => _rewrite.OnBusy(m.Node, NextRandom(), _effects)), m => m.Refusal == Refusal.Busy);
        Receive<ReplicaProtocol.ReplicaRefused>(_ => { });
        Receive<CurrentRing.RingChanged>(m => OnRing(m.Ring));
        Receive<RoundTimer>(timer => Do(() => _rewrite.OnTimer(timer.Number, _effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestContext context, PreferenceList preferenceList, Rewrite request, IActorRef requester) =>
        LocalProps.Of(() => new RegisterRewriteActor(context, preferenceList, request, requester));

    protected override void PreStart() => Do(() => _rewrite.Start(Now, _effects));

    protected override void PostStop() => Context.Parent.Tell(RequestEnded.Instance);

    private void OnRing(Ring ring) => Do(() =>
    {
        var preferenceList = ring.PreferenceList(_request.Key, _preferenceList.N);
        _preferenceList = preferenceList.Epoch > _preferenceList.Epoch ? preferenceList : _preferenceList;
        _rewrite.OnPreferenceList(preferenceList, _effects);
    });

    private void Do(Action step)
    {
        step();
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
    }

    private void Perform(RegisterRewriteEffect effect)
    {
        switch (effect)
        {
            case RegisterRewriteEffect.SendPrepare prepare:
                _context.ReplicasOf(prepare.To).Tell(new ReplicaProtocol.PrepareRegister(
                    _preferenceList.Epoch, _preferenceList.Partition, _request.Key, prepare.Ballot));
                break;
            case RegisterRewriteEffect.SendAccept accept:
                _context.ReplicasOf(accept.To).Tell(new ReplicaProtocol.AcceptRegister(
                    _preferenceList.Epoch, _preferenceList.Partition, _request.Key, accept.Ballot, accept.Value));
                break;
            case RegisterRewriteEffect.RefreshRing refresh:
                _context.RingOwner.Tell(new RingCommands.AwaitEpoch(refresh.From, refresh.AtLeast));
                break;
            case RegisterRewriteEffect.StartTimer timer:
                Timers.StartSingleTimer(timer.Number, new RoundTimer(timer.Number), timer.Delay);
                break;
            case RegisterRewriteEffect.Reply reply:
                RequestCounters.OnRewrite(reply.Result, Now - _began);
                _requester.Tell(new RewriteDone(_request.Request, reply.Result));
                Context.Stop(Self);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Returns jitter for retries. It differs for each request and call, and is deterministic.</summary>
    private ulong NextRandom()
    {
        Span<byte> bytes = stackalloc byte[3 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, _request.Request.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[sizeof(ulong)..], _request.Request.Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(2 * sizeof(ulong))..], ++_draws);
        return StableHash.Of(bytes);
    }

    /// <summary>The key to rewrite, and the time allowed for it.</summary>
    public sealed record Rewrite(RequestId Request, BucketKey Key, TimeSpan Budget);

    /// <summary>The reply to the requester.</summary>
    public sealed record RewriteDone(RequestId Request, RequestResult Result) : ILocalMessage;

    private sealed record RoundTimer(int Number) : ILocalMessage;
}
