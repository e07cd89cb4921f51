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
/// <para>Invariant: the ring is replaced only by a newer one of the same cluster.</para>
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

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly ILogger _logger = options.Logger;
    private readonly ClusterBinding _binding = new(options.Logger);
    private readonly List<IQuestion> _awaitRing = [];
    private readonly List<IQuestion> _askRing = [];
    private CoordinatorRefs? _members;
    private ulong _round;

    /// <summary>Receives each new ring, for readers on other threads.</summary>
    public required StrongBox<Ring?> Published { private get; init; }

    /// <summary>Called after each new ring.</summary>
    public required Action OnFollowed { private get; init; }

    /// <summary>The epoch of the client's latest bucket change. An older ring does not show that change.</summary>
    public required LatestChange ChangedIn { get; init; }

    public bool HasRing => _members is not null;

    /// <summary>The routes to the ring's members. Like <see cref="Ring"/>, it needs <see cref="HasRing"/>.</summary>
    public CoordinatorRefs Members => _members!;

    public Ring Ring => Members.Ring;

    /// <summary>The node that last sent a ring. It gets bucket changes, because other members may not be running.</summary>
    public NodeId Source { get; private set; }

    public SiteOrder Sites { get; } = new(slow);

    public NodeId? NodeAt(Address address) => _members?.NodeAt(address);

    public Quorum QuorumOf(BucketKey key) =>
        Ring.Buckets.Find(key.Bucket)?.Quorum ?? Quorum.OfMajorities(Math.Min(3, Ring.Replicas));

    public void Start() => timers.StartPeriodicTimer(LookForRing.Instance, LookForRing.Instance, TimeSpan.Zero, LookEvery);

    public void Look()
    {
        if (local is not null && _members is { Ring.HasSites: true }) FollowSites(_members.Ring); // its node may have started
        if (_askRing.Count == 0) timers.Cancel(AskRing.Instance);
        var ask = new ClientProtocol.GetRing(_members is null || _askRing.Count > 0 ? RingEpoch.None : _members.Ring.Epoch);
        var round = _round++;
        if (_members?.Any(round) is { } member && round % OfContacts != 0) member.Send(ask);
        else routes.AskContacts(ask);
    }

    /// <summary>Asks a member for a newer ring.</summary>
    public void Refresh() => AskAnyForRing(Ring.Epoch);

    public void OnRing(Ring ring, Address sender, TimeSpan now)
    {
        var isOwnCluster = _binding.Admits(ring.Cluster);
        if (!isOwnCluster) return;
        if (NodeAt(sender) is { } node) slow.OnRing(node, now);
        if (!HasRing || ring.Epoch > Ring.Epoch) Follow(ring);
        Source = NodeAt(sender) ?? Source;
        if (ChangedIn.Value <= Ring.Epoch) Answer(_askRing);
    }

    /// <summary>Replies with a ring freshly fetched from a node, even if it has not changed.</summary>
    public void OnAskRing(IQuestion requester)
    {
        // The members that are asked first may all be down or starting.
        if (_askRing.Count == 0) timers.StartPeriodicTimer(AskRing.Instance, LookForRing.Instance, LookEvery);
        Await(requester, _askRing);
        for (var i = 0; i < AskedForRing; i++) AskAnyForRing(RingEpoch.None);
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

    private void Follow(Ring ring)
    {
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

    private void AskAnyForRing(RingEpoch known) => _members?.Any(_round++)?.Send(new ClientProtocol.GetRing(known));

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
