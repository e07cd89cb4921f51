using Akka.Actor;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Health;
using KvStore.Transport.Tls;

namespace KvStore.Node.Links;

/// <summary>A peer's address and connection state, which outlive restarts of its link. Readable from any thread.</summary>
internal sealed class PeerAddress(NodeId node, Address address, CurrentHealth? health = null)
{
    private int _restarts = -1;
    private int _changes;
    private int _changesAtHeartbeat = -1;
    private long _oldestRequestTicks = -1;
    private bool _hasRefused;
    private volatile bool _isOpen;
    private volatile bool _isMute;
    private volatile bool _hasOtherSecret;
    private volatile bool _isAwaited = true;
    private volatile Address _address = address;
    private volatile DataPosition? _position;
    private long _openedAtTicks;

    public NodeId Node => node;

    /// <summary>The certificates with which the peer has last connected; null without TLS, and before its first link.</summary>
    public PresentedChain? Chain
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The round trip to the peer if it is in another site; otherwise zero.</summary>
    public TimeSpan RoundTrip => health?.Distances.RoundTripTo(node) ?? default;

    /// <summary>The peer's address in the ring. Written only by the node supervisor.</summary>
    public Address Recorded { get; internal set; } = address;

    /// <summary>Whether there is no need to look for the peer.</summary>
    public bool IsSettled => IsOpen && Address.Equals(Recorded);

    /// <summary>The address in use: the ring's, or one at which the peer was found. Written only by the supervisor.</summary>
    public Address Address
    {
        get => _address;
        internal set => _address = value;
    }

    /// <summary>
    /// Whether the handshake has completed and the connection has not broken since. Written only by the link's actor.
    /// </summary>
    public bool IsOpen
    {
        get => _isOpen;
        internal set
        {
            if (value != _isOpen) Interlocked.Increment(ref _changes);
            _isOpen = value;
        }
    }

    /// <summary>
    /// The highest cluster version in the peer's last handshake. Written only by the link's actor, before <see cref="IsOpen"/>.
    /// </summary>
    internal int MaxClusterVersion { get; set; }

    /// <summary>The process id in the peer's last handshake. Written like <see cref="MaxClusterVersion"/>.</summary>
    internal ulong Process { get; set; }

    /// <summary>The time of the last handshake, on the monotonic clock. Written like <see cref="MaxClusterVersion"/>.</summary>
    internal TimeSpan OpenedAt
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _openedAtTicks));
        set => Volatile.Write(ref _openedAtTicks, value.Ticks);
    }

    /// <summary>The peer's last known position. Once the link has started, only the gossip actor writes it.</summary>
    internal DataPosition? Position
    {
        get => _position;
        set => _position = value;
    }

    /// <summary>Computes <see cref="LastSeen.CanBeSpared"/>. Set before the link starts.</summary>
    internal Func<bool> CanBeSpared { get; set; } = () => false;

    /// <summary>Returns what a handshake tells the peer about its data, or null if nothing is known.</summary>
    internal LastSeen? DescribeLastSeen() => Position is { } position ? new LastSeen(position, CanBeSpared()) : null;

    /// <summary>The number of times that the connection has opened or closed.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>Whether a heartbeat of the peer has arrived since the connection last opened or closed.</summary>
    internal bool HasNewHeartbeat => Volatile.Read(ref _changesAtHeartbeat) == Changes;

    /// <summary>Called only by the gossip actor, after it has published the heartbeat's description.</summary>
    internal void OnHeartbeat() => Volatile.Write(ref _changesAtHeartbeat, Changes);

    /// <summary>
    /// Whether the first connection is still being established. The peer is not yet considered unreachable, and messages are
    /// queued. Written only by the link's actor.
    /// </summary>
    public bool IsAwaited
    {
        get => _isAwaited;
        internal set => _isAwaited = value;
    }

    /// <summary>Whether the peer's address is connected but does not reply. Written only by the link's actor.</summary>
    public bool IsUnresponsive
    {
        get => _isMute;
        internal set => _isMute = value;
    }

    /// <summary>Whether the peer is running with another cluster secret. Written only by the link's actor.</summary>
    public bool HasOtherSecret
    {
        get => _hasOtherSecret;
        internal set => _hasOtherSecret = value;
    }

    /// <summary>
    /// The peer's data set ID and latest start number, which are kept across restarts of this node. Only the peer's link uses it.
    /// </summary>
    internal PeerStarts Starts { get; } = new();

    /// <summary>
    /// Restores <see cref="Starts"/> from disk, so that an older process of the peer, or one with different data, is rejected.
    /// </summary>
    internal void Remember(PeerStartRecord last)
    {
        Starts.Admit(node, last.DataSet, last.Start, last.Process);
        StartRecord = last.ToBytes();
    }

    /// <summary>The stored form of the peer's last start, from which a damaged record is rewritten.</summary>
    internal byte[]? StartRecord { get; set; }

    /// <summary>The id of the peer's data set, or null if this node has neither met the peer nor heard of it.</summary>
    internal ulong? DataSet => StartRecord is { } record && PeerStartRecord.TryRead(record, out var last) ? last.DataSet : null;

    /// <summary>The number of the peer's start at its last handshake, or null if there has been none.</summary>
    internal uint? Start => StartRecord is { } record && PeerStartRecord.TryRead(record, out var last) ? last.Start : null;

    /// <summary>The send time of the link's oldest unanswered request, or null. Only the link's actor sets it.</summary>
    internal TimeSpan? OldestRequestAt
    {
        get
        {
            var ticks = Volatile.Read(ref _oldestRequestTicks);
            return ticks >= 0 ? TimeSpan.FromTicks(ticks) : null;
        }
        set => Volatile.Write(ref _oldestRequestTicks, value?.Ticks ?? -1);
    }

    /// <summary>The number of the link's unanswered requests. Only the link's actor sets it.</summary>
    internal int Unanswered { get; set; }

    /// <summary>Called by the link's actor when the peer has refused a request.</summary>
    internal void OnRefused() => Volatile.Write(ref _hasRefused, true);

    /// <summary>Returns the link's state for the health actor, and clears the record of refusals.</summary>
    internal PeerActivity TakeActivity(bool isReachable) =>
        new(node, Process, isReachable, OldestRequestAt, Interlocked.Exchange(ref _hasRefused, false))
        {
            Unanswered = Unanswered,
        };

    /// <summary>
    /// Numbers the links to this peer in this process, from 0, so that a link never accepts replies meant for an earlier one.
    /// </summary>
    internal uint NextRestart() => (uint)Interlocked.Increment(ref _restarts);
}
