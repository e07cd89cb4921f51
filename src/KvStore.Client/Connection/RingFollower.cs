using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Client.Diagnostics;
using KvStore.Client.Routing;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;
using Microsoft.Extensions.Logging;
using static KvStore.Client.Connection.ClientActor;

namespace KvStore.Client.Connection;

/// <summary>
/// Keeps a client's ring current, and answers the questions for it. It fetches the ring first from the contact points, and then
/// from the members. Owned by the client's actor; not thread-safe.
/// <para>Invariants:
/// 1. The ring is replaced only by a newer one of the same cluster.
/// 2. A contact point that is no member's address does not supply the first ring, because no member may be in reach.</para>
/// </summary>
/// <param name="options">The client's options.</param>
/// <param name="contact">Any contact point. The members have its protocol and system name.</param>
/// <param name="local">The node in this actor system, if the client is for that node.</param>
/// <param name="routes">The routes to the nodes.</param>
/// <param name="slow">The health of the nodes.</param>
/// <param name="timers">The timers of the client's actor.</param>
internal sealed class RingFollower(
    KvClientOptions options, Address contact, InProcessNode? local, ClientRoutes routes, SlowNodes slow, ITimerScheduler timers)
{
    /// <summary>One ring refresh in this many goes to the contact points, because all known members may be gone.</summary>
    private const ulong OfContacts = 3;

    /// <summary>The number of members queried in parallel when a caller waits for the ring, because one may be gone.</summary>
    private const int AskedForRing = 2;

    /// <summary>Limits the record of outstanding replies while no node answers.</summary>
    private const int MaxOwing = 16;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly ILogger _logger = options.Logger;
    private readonly ClusterBinding _binding = new(options.Logger);
    private readonly List<IQuestion> _awaitRing = [];
    private readonly List<IQuestion> _askRing = [];

    /// <summary>The members that still owe a reply to the present questions for a fresh ring, and to the previous ones.</summary>
    private readonly List<Address> _owing = [], _owingEarlier = [];

    private CoordinatorRefs? _members;
    private ulong _round;
    private TimeSpan _lastRingAt;

    /// <summary>Whether a contact point has sent a ring, and none of its members has been reached yet.</summary>
    private bool _seeksMember;

    /// <summary>Receives each new ring, for readers on other threads.</summary>
    public required StrongBox<Ring?> Published { private get; init; }

    /// <summary>Called after each new ring.</summary>
    public required Action OnFollowed { private get; init; }

    /// <summary>The epoch of the client's latest bucket change. An older ring does not show that change.</summary>
    public required LatestChange ChangedIn { get; init; }

    /// <summary>Receives the time that comes with each ring, so it is set before a caller gets the first ring.</summary>
    public required ClusterClock Clock { private get; init; }

    public bool HasRing => _members is not null;

    /// <summary>The routes to the ring's members. Like <see cref="Ring"/>, it needs <see cref="HasRing"/>.</summary>
    public CoordinatorRefs Members => _members!;

    public Ring Ring => Members.Ring;

    /// <summary>The node that last sent a ring. It gets bucket changes, because other members may not be running.</summary>
    public NodeId Source { get; private set; }

    public SiteOrder Sites { get; } = new(slow);

    public NodeId? NodeAt(Address address) => _members?.NodeAt(address);

    /// <inheritdoc cref="ContactFallback.IsOutOfReach"/>
    public bool IsOutOfReach(NodeId node) => routes.Fallback?.IsOutOfReach(node) == true;

    /// <inheritdoc cref="ContactFallback.IsInUse"/>
    public bool UsesContactPoints => routes.Fallback is { IsInUse: true };

    /// <inheritdoc cref="ClientRoutes.WhyUnreachable"/>
    public string? WhyUnreachable() => routes.WhyUnreachable();

    /// <summary>Says why a client that has reached a contact point is not connected; null in any other state.</summary>
    public string? WhyNoMember() => _seeksMember
        ? $"{WhyUnreachable() ?? "A contact point has sent the ring, but no address in it answers."} Nothing was sent. "
            + "Run the client where it reaches the advertised addresses, or give it a contact point of release 0.5.0 or later."
        : null;

    public Quorum QuorumOf(BucketKey key) =>
        Ring.Buckets.Find(key.Bucket)?.Quorum ?? Quorum.OfMajorities(Math.Min(3, Ring.Replicas));

    public void Start() => timers.StartPeriodicTimer(LookForRing.Instance, LookForRing.Instance, TimeSpan.Zero, LookEvery);

    public void Look(TimeSpan now)
    {
        if (local is not null && _members is { Ring.HasSites: true }) FollowSites(_members.Ring); // its node may have started
        if (_askRing.Count == 0) timers.Cancel(AskRing.Instance);
        var ask = new ClientProtocol.GetRing(_members is null || _askRing.Count > 0 ? RingEpoch.None : _members.Ring.Epoch);
        var round = _round++;
        if (AnyMember(round) is { } member && round % OfContacts != 0) AskMember(member, ask);
        else AskContacts(ask);
        var needsTime = local is null && now - _lastRingAt >= ClusterClock.RefreshAfter;
        if (needsTime) AskMemberForRing();
        if (!_seeksMember && !UsesContactPoints) return;
        routes.Fallback!.ProbeMembers();
        routes.Fallback.ConnectToContacts();
    }

    /// <summary>Call it when a connection is lost, or cannot be opened.</summary>
    public void OnUnreachable(NodeRoute route)
    {
        // These replies will never come, and the next ones must not be discarded in their place.
        _owing.RemoveAll(route.Address.Equals);
        _owingEarlier.RemoveAll(route.Address.Equals);
        if (HasRing) routes.OnUnreachable(route, Ring.Epoch);
        var needsContacts = UsesContactPoints || (_seeksMember && routes.HaveAllFailed);
        if (needsContacts) routes.Fallback!.ConnectToContacts();
    }

    /// <summary>Asks a member for a newer ring.</summary>
    public void Refresh() => AnyMember(_round++)?.Send(new ClientProtocol.GetRing(Ring.Epoch));

    public void OnRing(ClientProtocol.RingReply reply, Address sender, TimeSpan now)
    {
        var ring = reply.Ring;
        var isOwnCluster = _binding.Admits(ring.Cluster);
        if (!isOwnCluster) return;
        Clock.OnReply(reply.Time);
        _lastRingAt = now;
        var isFirstFromContact = !HasRing && routes.Fallback?.IsContact(sender) == true;
        var mayBeOutside = isFirstFromContact && ring.Members.All(member => AddressOf(member) != sender);
        if (mayBeOutside)
        {
            SeekMember(ring);
            return;
        }
        if (NodeAt(sender) is { } node) slow.OnRing(node, now);
        if (!HasRing || ring.Epoch > Ring.Epoch) Follow(ring);
        routes.Fallback?.OnRing(sender);
        Source = NodeAt(sender) ?? Source;

        // One member has answered a question, and another client then drops a bucket. The second member's late reply would pass
        // for a fresh ring that still has the bucket, so that EnsureBucketAsync would not create it.
        var isLate = _owingEarlier.Remove(sender);
        if (isLate) return;
        _owing.Remove(sender);
        if (ChangedIn.Value <= Ring.Epoch) Answer(_askRing);
    }

    /// <summary>Replies with a ring freshly fetched from a node, even if it has not changed.</summary>
    public void OnAskRing(IQuestion requester)
    {
        var isFirst = _askRing.Count == 0;
        if (isFirst)
        {
            // The members that are asked first may all be down or starting.
            timers.StartPeriodicTimer(AskRing.Instance, LookForRing.Instance, LookEvery);
            _owingEarlier.Clear();
            _owingEarlier.AddRange(_owing);
            _owing.Clear();
        }
        Await(requester, _askRing);
        for (var i = 0; i < AskedForRing; i++) AskMemberForRing();
    }

    public void OnAwaitRing(IQuestion requester)
    {
        if (HasRing) requester.Answer(new RingKnown(Ring));
        else Await(requester, _awaitRing);
    }

    public void FailWaiting(Func<Exception> cause)
    {
        foreach (var waiting in _awaitRing.Concat(_askRing)) waiting.Fail(cause());
        _awaitRing.Clear();
        _askRing.Clear();
    }

    /// <summary>Requests the ring even if it has not changed.</summary>
    private void AskMemberForRing()
    {
        if (AnyMember(_round++) is { } member) AskMember(member, new ClientProtocol.GetRing(RingEpoch.None));
    }

    private void AskMember(NodeRoute member, ClientProtocol.GetRing ask)
    {
        member.Send(ask);
        var isAlwaysAnswered = ask.Known == RingEpoch.None;
        if (isAlwaysAnswered && _owing.Count < MaxOwing) _owing.Add(member.Address);
    }

    private void AskContacts(ClientProtocol.GetRing ask)
    {
        var asked = routes.AskContacts(ask);

        // A contact point owes one reply at most, because nothing tells the client when its requests are lost.
        if (HasRing && _askRing.Count > 0) _owing.AddRange([.. asked.Except(_owing)]);
    }

    /// <summary>
    /// Tries the advertised addresses first, because they save a hop. The contact points follow when those have all failed, or
    /// at the next <see cref="Look"/>.
    /// </summary>
    private void SeekMember(Ring ring)
    {
        _seeksMember = true;
        routes.Follow(ring, AddressOf);
        routes.Fallback!.ProbeMembers();
    }

    private void Follow(Ring ring)
    {
        _seeksMember = false;
        if (_members is not null) _logger.RingChanged(ring.Epoch, ring.Members.Length);
        else
        {
            _logger.Connected(ring.Cluster, ring.Members.Length);
            timers.StartPeriodicTimer(LookForRing.Instance, LookForRing.Instance, options.RingRefresh);
        }
        Published.Value = ring;
        _members = new CoordinatorRefs(ring, routes.Follow(ring, AddressOf));
        FollowSites(ring);
        Answer(_awaitRing);
        OnFollowed();
    }

    private Address? AddressOf(RingMember member) =>
        ContactPoint.TryParse(member.Address, contact.System, contact.Protocol, out var address, out _) ? address : null;

    private void FollowSites(Ring ring)
    {
        var site = options.Site ?? local?.SiteIn(ring);
        var isUnknown = Sites.Follow(ring, site);
        if (isUnknown) _logger.UnknownSite(site!, ring.Sites);
    }

    private NodeRoute? AnyMember(ulong rotation) => _members?.Any(rotation, IsOutOfReach);

    /// <summary>While no node answers, the oldest requesters have long timed out.</summary>
    private void Await(IQuestion requester, List<IQuestion> requesters)
    {
        if (requesters.Count > 2 * options.MaxInFlight) requesters.RemoveRange(0, options.MaxInFlight);
        requesters.Add(requester);
    }

    private void Answer(List<IQuestion> requesters)
    {
        foreach (var waiting in requesters) waiting.Answer(new RingKnown(Ring));
        requesters.Clear();
    }

    public sealed class LookForRing : ILocalMessage
    {
        public static readonly LookForRing Instance = new();
    }
}

/// <summary>Keeps a client with the first cluster that it has reached. Owned by the client's actor; not thread-safe.</summary>
internal sealed class ClusterBinding(ILogger logger)
{
    private readonly HashSet<ClusterId> _reported = [];
    private ClusterId? _own;

    /// <summary>Returns whether the client may use a ring of this cluster. Warns once of each other cluster.</summary>
    public bool Admits(ClusterId cluster)
    {
        _own ??= cluster;
        if (cluster == _own) return true;
        var isNew = _reported.Add(cluster);
        if (isNew) logger.OtherCluster(cluster, _own.Value);
        return false;
    }
}
