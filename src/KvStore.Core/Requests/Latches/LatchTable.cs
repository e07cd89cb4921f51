using System.Collections.Immutable;
using KvStore.Core.Identity;
using static KvStore.Core.Latches.LatchClaim;

namespace KvStore.Core.Latches;

/// <summary>
/// One node's latches, with which the concurrent commands of a pipeline appear to take effect in order. A <em>run</em> of such
/// commands holds the latches of its keys at all nodes, and each node delays its own clients' conflicting commands meanwhile.
/// Claims are ordered as in Ricart and Agrawala, "An Optimal Algorithm for Mutual Exclusion in Computer Networks" (1981). Not
/// thread-safe.
/// <para>Invariants: (1) a claim waits only for those that are older or granted, so none deadlocks or starves; (2) a run is never
/// granted beside a conflicting claim, unless one of them has expired or a node was forgotten; (3) no claim waits or holds for
/// longer than <see cref="MaxAge"/>. Durability and atomicity never depend on a latch.</para>
/// </summary>
internal sealed class LatchTable(NodeId self)
{
    /// <summary>
    /// A granted claim expires if none of its commands finishes for this long. That bounds the delay which a stuck command, or a
    /// client that reads no replies, causes for others.
    /// </summary>
    public static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(2);

    /// <summary>Any claim expires at this age, for example if its grant or its release was lost.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    /// <summary>No further run joins a claim with this many latches.</summary>
    public const int MaxGatheredKeys = 4096;

    private readonly LatchIndex _own = new();
    private readonly LatchIndex _ofPeers = new();
    private readonly LatchIndex _lone = new();
    private readonly Dictionary<ulong, LatchClaim> _announced = [];
    private readonly Dictionary<(NodeId Node, ulong Stamp), LatchClaim> _received = [];

    /// <summary>All claims that have not ended, oldest first.</summary>
    private readonly LinkedList<LatchClaim> _byAge = new();

    private readonly List<LatchClaim> _conflicts = [];
    private readonly List<LatchClaim> _toAnnounce = [];
    private readonly List<ulong> _toRelease = [];
    private readonly List<(NodeId Node, ulong Stamp)> _toGrant = [];
    private ulong _gathered;

    /// <summary>The claims whose holders may now run. The owner tells them, and clears the list.</summary>
    public List<(LatchClaim Claim, List<ILatchHolder> Holders)> Granted { get; } = [];

    /// <summary>The number of claims of runs, at this node or another.</summary>
    public int Runs { get; private set; }

    /// <summary>The highest stamp that it has assigned or received.</summary>
    public ulong Clock { get; private set; }

    /// <summary>Whether any claim is not that of another node.</summary>
    public bool HasOwnClaims => _byAge.Count > _received.Count;

    /// <summary>The number of claims that have expired, apart from lone ones for which none has waited.</summary>
    public long Expirations { get; private set; }

    /// <summary>Whether there is something to announce, grant or release.</summary>
    public bool HasUpdates => _toAnnounce.Count + _toGrant.Count + _toRelease.Count > 0;

    /// <summary>Whether a run on these keys would have to wait.</summary>
    public bool IsContended(ReadOnlySpan<LatchKey> keys) =>
        _own.HasConflict(keys) || _ofPeers.HasConflict(keys) || _lone.HasConflict(keys);

    /// <summary>
    /// Claims the latches of a run. It joins a conflicting claim that has not been announced, or that is last in line, so that
    /// the runs on a hot key take one turn together.
    /// </summary>
    public void AddRun(ReadOnlySpan<LatchKey> keys, ILatchHolder holder, TimeSpan now)
    {
        var conflicts = ConflictsIn(_own, keys);
        if (conflicts.Find(IsLastInLine) is { } last && _ofPeers.HasConflict(keys)) Withdraw(last);
        if (YoungestGathering(conflicts) is { KeyCount: < MaxGatheredKeys } claim)
        {
            claim.Users++;
        }
        else
        {
            claim = Create(Source.Own, self, ++_gathered, now);
            Runs++;
        }

        (claim.Holders ??= []).Add(holder);
        foreach (var other in conflicts)
        {
            if (other != claim) Block(claim, other);
        }

        _own.Add(claim, keys);
        Advance(claim);
    }

    /// <summary>Claims the latches of commands that take effect one at a time. Returns null if the holder must wait.</summary>
    public LatchClaim? AddLone(ReadOnlySpan<LatchKey> keys, ILatchHolder holder, TimeSpan now)
    {
        // Without runs there is no call of Expire, and a request that is never answered would stay forever.
        if (Runs == 0 && now - _byAge.First?.Value.CreatedAt >= MaxAge) End(_byAge.First!.Value);
        var claim = Create(Source.Lone, self, Clock, now);
        _lone.Add(claim, keys);
        if (BlockByRuns(claim, keys, holder)) return null;
        claim.State = Phase.Granted;
        claim.ActiveAt = now;
        return claim;
    }

    /// <summary>Returns whether a read may start now. If not, the holder is told when the present runs have ended.</summary>
    public bool TryPass(ReadOnlySpan<LatchKey> keys, ILatchHolder holder, TimeSpan now)
    {
        if (!_own.HasConflict(keys) && !_ofPeers.HasConflict(keys)) return true;
        var claim = Create(Source.Barrier, self, Clock, now);
        if (BlockByRuns(claim, keys, holder)) return false;
        End(claim);
        return true;
    }

    /// <summary>Reports that one holder's commands have finished.</summary>
    public void Release(LatchClaim claim)
    {
        claim.Users--;
        Invariant.Check(claim.Users >= 0, "a holder releases its claim once");
        if (claim.Users == 0) End(claim);
    }

    /// <summary>Returns the claims to send to all other nodes.</summary>
    /// <param name="awaited">The nodes that must grant them.</param>
    /// <param name="idle">Those among them whose grants a claim with keys does not need.</param>
    public ImmutableArray<LatchAnnouncement> Announce(IReadOnlyList<NodeId> awaited, IdlePeers? idle = null)
    {
        var announcements = ImmutableArray.CreateBuilder<LatchAnnouncement>(_toAnnounce.Count);
        foreach (var claim in _toAnnounce)
        {
            // A further run may have joined it since it was ready.
            if (claim is not { State: Phase.Gathering, Blockers: 0 }) continue;
            claim.State = Phase.Waiting;
            claim.Stamp = ++Clock;
            claim.AwaitedNodes = [.. awaited];

            // Two idle nodes may wake at once, and neither would learn of the other's runs.
            if (claim.KeyCount > 0) idle?.RemoveFrom(claim.AwaitedNodes);
            _announced.Add(claim.Stamp, claim);
            var keys = claim.ListKeys();
            foreach (var lone in ConflictsIn(_lone, keys.AsSpan())) Block(claim, lone);
            announcements.Add(new LatchAnnouncement(claim.Stamp, keys));
            Advance(claim);
        }

        _toAnnounce.Clear();
        return announcements.DrainToImmutable();
    }

    /// <summary>Returns the stamps of this node's claims that have ended since the last call.</summary>
    public ImmutableArray<ulong> TakeReleases()
    {
        ImmutableArray<ulong> stamps = [.. _toRelease];
        _toRelease.Clear();
        return stamps;
    }

    /// <summary>Returns the stamps of a node's claims that this node has granted since the last call.</summary>
    public ImmutableArray<ulong> TakeGrants(NodeId node)
    {
        if (_toGrant.Count == 0) return [];
        ImmutableArray<ulong> stamps = [.. _toGrant.Where(grant => grant.Node == node).Select(static grant => grant.Stamp)];
        _toGrant.RemoveAll(grant => grant.Node == node);
        return stamps;
    }

    /// <summary>Discards the remaining grants, whose nodes are unreachable.</summary>
    public void DropGrants() => _toGrant.Clear();

    public void OnAnnounced(NodeId from, in LatchAnnouncement announcement, TimeSpan now)
    {
        // A restarted node uses its stamps again.
        OnReleased(from, announcement.Stamp);
        Clock = Math.Max(Clock, announcement.Stamp);
        var claim = Create(Source.Peer, from, announcement.Stamp, now);
        _received.Add((from, claim.Stamp), claim);
        Runs++;
        var keys = announcement.Keys.AsSpan();
        foreach (var own in ConflictsIn(_own, keys))
        {
            // A younger one waits too, because the other node withholds its grant.
            var isAhead = own.State == Phase.Granted || (own.State == Phase.Waiting && IsOlder(own, claim));
            if (isAhead) Block(claim, own);
        }

        foreach (var lone in ConflictsIn(_lone, keys))
        {
            if (lone.State == Phase.Granted || lone.Stamp < claim.Stamp) Block(claim, lone);
            else Block(lone, claim);
        }

        _ofPeers.Add(claim, keys);
        Advance(claim);
    }

    public void OnGranted(NodeId by, ulong stamp)
    {
        if (_announced.TryGetValue(stamp, out var claim) && claim.AwaitedNodes!.Remove(by)) Advance(claim);
    }

    public void OnReleased(NodeId from, ulong stamp)
    {
        if (_received.TryGetValue((from, stamp), out var claim)) End(claim);
    }

    /// <summary>Returns the nodes whose grant or release a claim from before a time still awaits.</summary>
    public SortedSet<NodeId> AwaitedSince(TimeSpan time)
    {
        var nodes = new SortedSet<NodeId>();
        foreach (var claim in _byAge.TakeWhile(claim => claim.CreatedAt < time))
        {
            if (claim.Kind == Source.Peer) nodes.Add(claim.Node);
            nodes.UnionWith(claim.AwaitedNodes ?? []);
        }

        return nodes;
    }

    /// <summary>Stops waiting for a node that has failed, or whose messages may have been lost.</summary>
    public void Forget(NodeId node)
    {
        foreach (var stamp in _announced.Keys) OnGranted(node, stamp);
        foreach (var claim in _received.Values.Where(claim => claim.Node == node).ToList())
        {
            // A node that was only paused would await this grant until the claim expires, and younger claims would wait too.
            if (claim.State != Phase.Granted) Notify(claim);
            End(claim);
        }
    }

    /// <summary>Ends the expired claims, after granting those that wait. Call it often while runs exist.</summary>
    public void Expire(TimeSpan now)
    {
        foreach (var claim in _byAge.ToList())
        {
            if (claim.State == Phase.Ended || !HasExpired(claim, now)) continue;
            var isGranted = claim.State == Phase.Granted;
            if (!isGranted || claim.Kind == Source.Own || claim.Dependents is not null) Expirations++;
            if (!isGranted) Notify(claim);
            End(claim);
        }
    }

    /// <summary>Only the node of a run sees its progress.</summary>
    private static bool HasExpired(LatchClaim claim, TimeSpan now)
    {
        if (now - claim.CreatedAt >= MaxAge) return true;
        if (claim.State != Phase.Granted || claim.Kind == Source.Peer) return false;
        if (claim.TakeProgress() || claim.ActiveAt is null) claim.ActiveAt = now;
        return now - claim.ActiveAt >= MaxIdle;
    }

    private static bool IsOlder(LatchClaim one, LatchClaim other) =>
        one.Stamp == other.Stamp ? one.Node < other.Node : one.Stamp < other.Stamp;

    /// <summary>Whether a claim would keep its place, and delay no other, if it were announced again.</summary>
    private static bool IsLastInLine(LatchClaim claim) =>
        claim is { State: Phase.Waiting, Dependents: null, KeyCount: < MaxGatheredKeys };

    private static LatchClaim? YoungestGathering(List<LatchClaim> claims)
    {
        LatchClaim? youngest = null;
        foreach (var claim in claims)
        {
            if (claim.State == Phase.Gathering && claim.Stamp > (youngest?.Stamp ?? 0)) youngest = claim;
        }

        return youngest;
    }

    private static void Block(LatchClaim waiting, LatchClaim blocker)
    {
        if (blocker.Dependents is [.., var last] && last == waiting) return;
        (blocker.Dependents ??= []).Add(waiting);
        waiting.Blockers++;
    }

    private LatchClaim Create(Source kind, NodeId node, ulong stamp, TimeSpan now)
    {
        var claim = new LatchClaim(kind, node, now) { Stamp = stamp };
        claim.Place = _byAge.AddLast(claim);
        return claim;
    }

    /// <summary>
    /// Lets an announced claim gather again. That cannot starve it, because each time a run of another connection joins it.
    /// </summary>
    private void Withdraw(LatchClaim claim)
    {
        _announced.Remove(claim.Stamp);
        _toRelease.Add(claim.Stamp);
        claim.State = Phase.Gathering;
        claim.Stamp = ++_gathered;
        claim.AwaitedNodes = null;
    }

    /// <summary>The result is valid until the next call.</summary>
    private List<LatchClaim> ConflictsIn(LatchIndex index, ReadOnlySpan<LatchKey> keys)
    {
        _conflicts.Clear();
        index.FindConflicts(keys, _conflicts);
        return _conflicts;
    }

    /// <summary>Makes a claim wait for the conflicting runs that have been announced. Returns whether there are any.</summary>
    private bool BlockByRuns(LatchClaim claim, ReadOnlySpan<LatchKey> keys, ILatchHolder holder)
    {
        var runs = ConflictsIn(_own, keys);
        _ofPeers.FindConflicts(keys, runs);
        foreach (var run in runs)
        {
            if (run.State != Phase.Gathering) Block(claim, run);
        }

        if (claim.Blockers > 0) claim.Holders = [holder];
        return claim.Blockers > 0;
    }

    private void Advance(LatchClaim claim)
    {
        if (claim.Blockers > 0) return;
        if (claim.State == Phase.Gathering) _toAnnounce.Add(claim);
        if (claim.State != Phase.Waiting || claim.AwaitedNodes is { Count: > 0 }) return;
        claim.State = Phase.Granted;
        Notify(claim);
        if (claim.Kind == Source.Barrier) End(claim);
    }

    private void Notify(LatchClaim claim)
    {
        if (claim.Kind == Source.Peer) _toGrant.Add((claim.Node, claim.Stamp));
        else Granted.Add((claim, claim.Holders!));
        claim.Holders = null;
    }

    private void End(LatchClaim claim)
    {
        if (claim.State == Phase.Ended) return;
        Remove(claim);
        _byAge.Remove(claim.Place!);
        claim.State = Phase.Ended;
        if (claim.Dependents is not { } dependents) return;
        claim.Dependents = null;
        foreach (var dependent in dependents)
        {
            dependent.Blockers--;
            Advance(dependent);
        }
    }

    private void Remove(LatchClaim claim)
    {
        switch (claim.Kind)
        {
            case Source.Own:
                _own.Remove(claim);
                Runs--;
                if (claim.State == Phase.Gathering) break;
                _announced.Remove(claim.Stamp);
                _toRelease.Add(claim.Stamp);
                break;
            case Source.Peer:
                _ofPeers.Remove(claim);
                _received.Remove((claim.Node, claim.Stamp));
                Runs--;
                break;
            case Source.Lone:
                _lone.Remove(claim);
                break;
        }
    }
}
