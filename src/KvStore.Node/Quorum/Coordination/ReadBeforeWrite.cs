using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Reads a key from its primaries before a plain write. The same replies serve an <see cref="EarlierWriteSearch"/> and an
/// <see cref="OverwriteRead"/>, of which the write needs at least one. Owned by a <see cref="QuorumWrite"/>.
/// </summary>
internal sealed class ReadBeforeWrite(
    RequestContext context, PreferenceList preferenceList, ClientProtocol.Put put, Mandate? mandate, IActorRef self)
{
    private readonly TimeSpan _deadline = context.Alarms.Now + put.Budget;
    private EarlierWriteSearch? _search;
    private OverwriteRead? _overwrite;
    private ReplicaProtocol.ReadReplica _request = null!;
    private Alarm? _review;

    /// <summary>Whether the write may begin; null while replies are awaited.</summary>
    public bool? MayWrite { get; private set; }

    /// <summary>Whether another attempt may succeed, if this one may not write.</summary>
    public bool IsWorthRepeating { get; private set; } = true;

    public Dot? EarlierDot => _search?.Found?.Dot;

    /// <inheritdoc cref="OverwriteRead.Versions"/>
    public SiblingSet? Versions => _overwrite?.Versions;

    /// <inheritdoc cref="OverwriteRead.Objects"/>
    public SiblingSet? Objects => _overwrite?.Objects is { IsEmpty: false } found ? found : null;

    private PartitionView View => new(preferenceList, context.IsRoutable, context.IsSlow, context.Alarms.Now);

    /// <summary>Only the fact of a fallback's reply counts.</summary>
    private ReplicaProtocol.ReadReplica RequestOfFallback =>
        new(_request.Epoch, _request.Partition, put.Key, put.Budget) { OmitsValues = true, IsInspection = true };

    /// <param name="earlier">The attempts to search for, or null.</param>
    /// <param name="quorum">The write's quorum.</param>
    /// <param name="readsVersions">Whether to collect the versions that the write must supersede.</param>
    /// <param name="needsMajority">Whether the write must not run without the versions of a complete majority.</param>
    public void Start(EarlierAttempts? earlier, Quorum quorum, bool readsVersions, bool needsMajority)
    {
        if (earlier is not null) _search = new EarlierWriteSearch(put.Request, earlier, View, quorum);
        if (readsVersions) _overwrite = new OverwriteRead(View) { NeedsMajority = needsMajority };
        var epoch = context.Ring.OldestLike(preferenceList.Partition, preferenceList.Epoch);
        _request = new ReplicaProtocol.ReadReplica(epoch, preferenceList.Partition, put.Key, put.Budget)
        {
            Term = mandate?.Term ?? Term.None,
            RepeatedWrite = _search is null ? default : put.Request,
            // Releases before 0.5.0 report how long their memory is intact only for these.
            Repeats = _search is null ? [] : [put.Request],
            // An earlier attempt is replicated again, which needs its value.
            OmitsValues = _search is null,
        };
        if (_search is not null) Ask(_search.Targets, _request);
        Review();
    }

    public void OnMessage(object message)
    {
        if (message is ReplicaProtocol.ReplicaRead { Node: var fallback } && !preferenceList.IsPrimary(fallback))
        {
            _search?.OnFallbackAnswer(fallback);
        }
        else if (message is ReplicaProtocol.ReplicaRead read)
        {
            _search?.OnAnswer(new Witness(read.Node, read.IntactFor), read.Answer.Set, read.EarlierDot, context.Alarms.Now);
            _overwrite?.OnAnswer(read.Node, read.Answer);
        }
        else if (message is ReplicaProtocol.ReplicaRefused refused)
        {
            if (refused.Refusal == Refusal.StaleTerm) mandate?.Revoke();
            if (refused.Refusal == Refusal.StaleEpoch)
                context.RingOwner.Tell(new RingCommands.EpochSeen(refused.Node, refused.Epoch));
            _search?.OnRefused(refused.Node);
            if (preferenceList.IsPrimary(refused.Node)) _overwrite?.OnRefused(refused.Node, refused.Refusal);
        }
        Review();
    }

    public void Stop() => context.Alarms.Cancel(_review);

    /// <summary>Also runs periodically, because a primary that becomes unhealthy sends no refusal.</summary>
    private void Review()
    {
        MayWrite = context.Alarms.Now > _deadline ? false : Decide(View);
        if (MayWrite is null)
        {
            // A search has asked every reachable primary already.
            if (_search is null) Ask(_overwrite!.TakeTargets(View), _request);
            else Ask(_search.TakeFallbacksToAsk(), RequestOfFallback);
            context.Alarms.Set(ref _review, context.Timeouts.SlowNode / 5, self);
            return;
        }
        if (_search?.Found is not { State: { IsEmpty: false } state }) return;
        context.ReplicaOf(context.Self, preferenceList.Partition, preferenceList.Epoch).Tell(
            new ReplicaProtocol.StoreReplica(
                preferenceList.Epoch, preferenceList.Partition, put.Key, state, FallbackFor: null, put.Budget),
            self);
    }

    private void Ask(IEnumerable<NodeId> nodes, ReplicaProtocol.ReadReplica request)
    {
        foreach (var node in nodes) context.ReplicaOf(node, preferenceList.Partition, preferenceList.Epoch).Tell(request, self);
    }

    private bool? Decide(PartitionView view)
    {
        // The earlier attempt has superseded what it had to, and the write gets no new version.
        if (_search?.Found is not null) return true;

        // A deposed leader need not wait for a slow primary: its write would be refused.
        if (mandate is { IsRevoked: true }) return false;

        var hasSearched = _search is null ? true : _search.MayWrite(view);
        if (hasSearched == false) IsWorthRepeating = _search!.IsWorthRepeating(view);
        if (hasSearched != true || _overwrite is null) return hasSearched;
        var hasRead = _overwrite.MayWrite(view);
        if (hasRead == false) IsWorthRepeating = _overwrite.IsWorthRepeating;
        return hasRead;
    }
}
