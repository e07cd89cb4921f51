using System.Numerics;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>What the coordinator of a counted write must do after an acknowledgment, in the order of the values.</summary>
[Flags]
internal enum WriteSteps : byte
{
    None = 0,

    /// <summary>Tell the local replica that its proposal is accepted.</summary>
    Accept = 1,

    /// <summary>Reply that the write is done.</summary>
    Reply = 2,

    Finish = 4,

    /// <summary>The acknowledgment was not counted. Pass it to a resumed <see cref="PutOperation"/>.</summary>
    HandOver = 8,
}

/// <summary>
/// The quorum of a write that is sent to all primaries, and that each acknowledges in time. On any other event, the write
/// continues with <see cref="PutOperation.Resume"/>. A mutable field of the write's driver.
/// <para>Invariant: until then, the steps are the effects that a <see cref="PutOperation"/> would have. <c>WriteCountSpec</c>
/// compares the two.</para>
/// </summary>
internal struct WriteCount(PreferenceList list, Quorum quorum, bool hasTerm)
{
    // One number serves for W, PW and DW, because only primaries are counted, and only durable copies if DW is set.
    private readonly byte _needed = (byte)Math.Min(list.Primaries.Length, Math.Max(quorum.W, Math.Max(quorum.PW, quorum.DW)));
    private readonly bool _needsDurable = quorum.DW > 0;

    // One bit for each primary, in the order of the list.
    private byte _acked;
    private byte _durable;

    /// <summary>Whether the quorum is met. Copies in one site do not suffice: the write would be lost with that site.</summary>
    public readonly bool HasReplied => Acks >= _needed && list.Spans(list.Primaries, list.Primaries, _acked);

    public readonly int Acks => BitOperations.PopCount(_acked);

    public readonly OperationTally Tally => new(Acks, Fallbacks: 0, BitOperations.PopCount(_durable), Hints: 0, Failed: 0);

    /// <summary>Whether this node's writes can be counted while all primaries are healthy.</summary>
    public static bool Supports(PreferenceList list, NodeId self)
    {
        // Only the primaries that serve reads are counted. The other set would miss the write, and so would its later reads.
        if (list.IsMoving)
            return false;

        // The first acknowledgment accepts a proposal. Among five primaries, it could come from one that has missed an election,
        // and a deposed leader would store its write.
        if (list.Primaries.Length > 3)
            return false;

        // A fallback's own copy needs a hint, and counts for another node.
        return list.IsPrimary(self);
    }

    /// <summary>Counts an acknowledgment of the minted write.</summary>
    public WriteSteps OnAck(NodeId from, bool durable)
    {
        Invariant.Check(!list.IsMoving && list.Primaries.Length <= 3, "a counted write has one set of at most three primaries");
        var bit = BitOf(from);
        if (bit == 0)
            return WriteSteps.HandOver;

        // A duplicate of the first acknowledgment would send the verdict again.
        if ((_acked & bit) != 0)
            return WriteSteps.HandOver;

        // This copy would count toward DW, although a power failure can still lose it.
        if (_needsDurable && !durable)
            return WriteSteps.HandOver;

        var hadReplied = HasReplied;
        _acked |= bit;
        if (durable)
            _durable |= bit;

        var acks = Acks;
        var steps = WriteSteps.None;

        // The local replica holds a proposal back until this verdict. Without it, the write would never be stored here.
        if (acks == 1 && hasTerm)
            steps |= WriteSteps.Accept;
        if (!hadReplied && HasReplied)
            steps |= WriteSteps.Reply;

        // The last primary may still fail after the reply, and then needs a fallback or a hint.
        if (acks == list.Primaries.Length)
            steps |= WriteSteps.Finish;
        return steps;
    }

    /// <summary>Gives a primary's slot the state that the counted events would have left.</summary>
    public readonly void CopyTo(WriteSlot slot)
    {
        var bit = BitOf(slot.Primary);
        slot.PrimaryAcked = (_acked & bit) != 0;
        slot.Durable = (_durable & bit) != 0;
        slot.PrimaryPending = !slot.PrimaryAcked;
    }

    private readonly byte BitOf(NodeId node)
    {
        var primaries = list.Primaries.AsSpan();
        for (var i = 0; i < primaries.Length; i++)
        {
            if (primaries[i] == node)
                return (byte)(1 << i);
        }

        return 0;
    }
}
