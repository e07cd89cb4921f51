using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Replication;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Registers;

/// <summary>
/// The Paxos acceptors of one partition's strong keys (registers) on one node. Messages from ring epochs below the fence are
/// refused. The caller loads a key's state, handles one message per key at a time, and makes the resulting state durable before
/// it sends the reply. Not thread-safe.
/// <para>Invariants: (1) after <see cref="OnFence"/>, no message of an earlier epoch is admitted, or changes or reports anything;
/// (2) the acknowledgment of a fence waits only for admitted messages of earlier epochs; (3) <see cref="Floor"/> never
/// decreases.</para>
/// </summary>
internal sealed class RegisterReplica(RingEpoch fence, RegisterFloor floor = default)
{
    private readonly InFlightCalls _admitted = new();

    /// <summary>Messages of epochs below this are refused.</summary>
    public RingEpoch Fence { get; private set; } = fence;

    /// <summary>The highest ballot and version of the purged registers.</summary>
    public RegisterFloor Floor { get; private set; } = floor;

    /// <summary>Merges the floor of a former primary. <see cref="Floor"/> must be stored before replying.</summary>
    public void OnFloor(RegisterFloor other) => Floor = Floor.RaisedTo(other);

    /// <summary>Raises the fence. It must be durable before it is acknowledged.</summary>
    public void OnFence(RingEpoch epoch) => Fence = epoch > Fence ? epoch : Fence;

    /// <summary>Whether no admitted message of an earlier epoch is waiting or being stored.</summary>
    public bool IsDrainedBelow(RingEpoch epoch) => _admitted.IsDrainedBelow(epoch);

    /// <summary>Admits a message for later processing, which must end with <see cref="Leave"/>.</summary>
    /// <returns>False if the epoch is stale; the caller replies with the newer ring.</returns>
    public bool TryEnter(RingEpoch epoch)
    {
        if (IsStale(epoch))
            return false;
        _admitted.Enter(epoch);
        return true;
    }

    /// <summary>Records that an admitted message was answered or refused.</summary>
    public void Leave(RingEpoch epoch) => _admitted.Leave(epoch);

    /// <summary>Runs phase 1 on a key's stored state. <paramref name="next"/> must be stored before replying.</summary>
    /// <returns>The reply, or null if the epoch is stale; the caller then replies with the newer ring.</returns>
    public AcceptorReply<RegisterValue>? OnPrepare(
        RingEpoch epoch, Ballot ballot, AcceptorState<RegisterValue> stored, out AcceptorState<RegisterValue> next)
    {
        next = stored;
        if (IsStale(epoch))
            return null;
        var reply = WithFloorPromise(stored).OnPrepare(ballot, out var after);
        if (reply is not AcceptorReply<RegisterValue>.Promised promised)
            return reply;
        next = after;
        return promised.Value is null && Floor.Version > 0
            ? promised with { Value = RegisterValue.Blank(Floor.Version) }
            : promised;
    }

    /// <summary>Runs phase 2 on a key's stored state. <paramref name="next"/> must be stored before replying.</summary>
    /// <returns>The reply, or null if the epoch is stale; the caller then replies with the newer ring.</returns>
    public AcceptorReply<RegisterValue>? OnAccept(
        RingEpoch epoch,
        Ballot ballot,
        RegisterValue value,
        AcceptorState<RegisterValue> stored,
        out AcceptorState<RegisterValue> next,
        Ballot following = default)
    {
        next = stored;
        if (IsStale(epoch))
            return null;
        var reply = WithFloorPromise(stored).OnAccept(ballot, value, out var after, following);
        if (reply is AcceptorReply<RegisterValue>.Accepted)
            next = after;
        return reply;
    }

    /// <summary>Reports the accepted value of a key's stored state. Nothing is promised or stored.</summary>
    /// <returns>The reply, or null if the epoch is stale; the caller then replies with the newer ring.</returns>
    public AcceptorReply<RegisterValue>? OnRead(RingEpoch epoch, Ballot known, AcceptorState<RegisterValue> stored) =>
        IsStale(epoch) ? null : stored.OnRead(known);

    private AcceptorState<RegisterValue> WithFloorPromise(AcceptorState<RegisterValue> stored) =>
        stored.Promised.IsNone && !Floor.Ballot.IsNone ? stored with { Promised = Floor.Ballot } : stored;

    private bool IsStale(RingEpoch epoch) => epoch < Fence;
}
