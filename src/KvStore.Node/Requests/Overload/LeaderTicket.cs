using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Node.Memory;

namespace KvStore.Node.Overload;

/// <summary>
/// What a large or costly command holds at the <see cref="LeaderGate"/>: its turn, the large value that it uses, the states that
/// it reads, and the memory of its evaluation. A command never waits here for bytes, because it would block its partition. It is
/// refused, and waits at its port instead. Thread-safe.
/// <para>Invariant: the gate knows the ticket for as long as it holds any bytes.</para>
/// </summary>
/// <param name="gate">The node's gate.</param>
/// <param name="deadline">The time at which the command's sender stops waiting.</param>
internal sealed class LeaderTicket(LeaderGate gate, TimeSpan deadline) : IReplyHandler
{
    private RequestMemory.Share? _reads;
    private RequestMemory.Share? _work;
    private KeyCharge? _usedValue;
    private KeyCharge? _writtenValue;

    public LeaderGate Gate => gate;

    public TimeSpan Deadline => deadline;

    /// <summary>Receives the replies that pass <see cref="Address"/>.</summary>
    public IActorRef Client { get; init; } = ActorRefs.Nobody;

    /// <summary>Null unless the command may be costly.</summary>
    public CommandTurn? Turn { get; set; }

    /// <summary>Whether the reply must pass <see cref="Address"/>. Other replies can be sent in batches.</summary>
    public bool NeedsReply => Turn is { HasYielded: true } || _usedValue is not null;

    public IActorRef Address => field ??= new ReplyAddress(this);

    /// <summary>Counts a large value as in use until the reply, unless that would take their total above a limit.</summary>
    public bool TryUseValue(BucketKey key, int bytes, long limit, TimeSpan now)
    {
        lock (gate.Lock)
        {
            Invariant.Check(_usedValue is null, "a command is admitted once");
            if (!gate.HasRoomForValue(key, bytes, limit)) gate.ReleaseOverdue(this, now);
            if (!gate.HasRoomForValue(key, bytes, limit)) return false;
            gate.AddHolder(this);
            gate.BeginUse(key, bytes);
            _usedValue = new KeyCharge(key);
            return true;
        }
    }

    /// <summary>Adds a state that a replica is about to return.</summary>
    public bool TryAddRead(long bytes, TimeSpan now)
    {
        lock (gate.Lock)
        {
            _reads ??= gate.Memory.Reads?.Open();
            return _reads is null || TryTake(_reads, bytes, now);
        }
    }

    /// <summary>Sets the charge for the evaluation or for its result, until <see cref="ReleaseWork"/>.</summary>
    public bool TrySetWork(long total, TimeSpan now)
    {
        lock (gate.Lock)
        {
            _work ??= gate.Memory.Commands?.Open();
            return _work is null || TryTake(_work, total - _work.Held, now);
        }
    }

    /// <summary>Returns false if another command pays for the key's new value. A batch stores it once for all of them.</summary>
    public bool TryBecomeWriter(BucketKey key)
    {
        lock (gate.Lock)
        {
            if (_writtenValue is not null) return true;
            var isFirst = gate.WrittenKeys.Add(key);
            if (!isFirst) return false;
            gate.AddHolder(this);
            _writtenValue = new KeyCharge(key);
            return true;
        }
    }

    /// <summary>Moves the charge for the result to a new ticket, which can outlast the reply.</summary>
    public LeaderTicket SplitOffWork()
    {
        lock (gate.Lock)
        {
            var successor = new LeaderTicket(gate, deadline) { _work = _work, _writtenValue = _writtenValue };
            gate.AddHolder(successor);
            _work = null;
            _writtenValue = null;
            LeaveGateIfEmpty();
            return successor;
        }
    }

    public void ReleaseWork()
    {
        // Most commands are too small to be charged, and must not contend for the node's lock.
        if (_work is null && _writtenValue is null) return;
        lock (gate.Lock)
        {
            if (_writtenValue is not null) gate.WrittenKeys.Remove(_writtenValue.Key);
            _writtenValue = null;
            _work?.Dispose();
            _work = null;
            LeaveGateIfEmpty();
        }
    }

    /// <summary>Releases all that it still holds.</summary>
    public void Release()
    {
        lock (gate.Lock)
        {
            _reads?.Dispose();
            _reads = null;
            ReleaseWork();
            if (_usedValue is not null) gate.EndUse(_usedValue.Key);
            _usedValue = null;
            gate.RemoveHolder(this);
        }
    }

    public void OnReply(object reply)
    {
        var waitsAgain = Turn?.TryWaitAgain(reply) == true;
        if (waitsAgain) return;
        Release();
        Client.Tell(reply, ActorRefs.NoSender);
    }

    private bool TryTake(RequestMemory.Share share, long bytes, TimeSpan now)
    {
        gate.AddHolder(this);
        var fits = share.TryTake(bytes);
        if (fits) return true;
        gate.ReleaseOverdue(this, now);
        return share.TryTake(bytes);
    }

    private void LeaveGateIfEmpty()
    {
        var isEmpty = _reads is null && _work is null && _usedValue is null && _writtenValue is null;
        if (isEmpty) gate.RemoveHolder(this);
    }

    /// <summary>A class, so that the many tickets without a large value stay small.</summary>
    private sealed record KeyCharge(BucketKey Key);
}
