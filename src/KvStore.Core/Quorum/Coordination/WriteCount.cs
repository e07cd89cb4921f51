using System.Numerics;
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
/// <para>Invariant: until then, the steps are the effects that a <see cref="PutOperation"/> would have.</para>
/// </summary>
internal struct WriteCount(PreferenceList list, Quorum quorum, bool hasTerm)
{
    private readonly byte _needed = (byte)Math.Min(list.Primaries.Length, Math.Max(quorum.W, Math.Max(quorum.PW, quorum.DW)));
    private readonly bool _needsDurable = quorum.DW > 0;

    // One bit for each primary, in the order of the list.
    private byte _acked;
    private byte _durable;

    public readonly bool HasReplied => Acks >= _needed && list.Spans(list.Primaries, list.Primaries, _acked);

    public readonly int Acks => BitOperations.PopCount(_acked);

    public readonly OperationTally Tally => new(Acks, Fallbacks: 0, BitOperations.PopCount(_durable), Hints: 0, Failed: 0);

    /// <summary>
    /// Whether this node's writes can be counted while all primaries are healthy. More than three would need a term check.
    /// </summary>
    public static bool Supports(PreferenceList list, NodeId self) =>
        !list.IsMoving && list.Primaries.Length <= 3 && list.IsPrimary(self);

    /// <summary>Counts an acknowledgment of the minted write.</summary>
    public WriteSteps OnAck(NodeId from, bool durable)
    {
        var bit = BitOf(from);
        if (bit == 0 || (_acked & bit) != 0 || (_needsDurable && !durable))
            return WriteSteps.HandOver;
        var hadReplied = HasReplied;
        _acked |= bit;
        if (durable)
            _durable |= bit;
        var acks = Acks;
        return (acks == 1 && hasTerm ? WriteSteps.Accept : WriteSteps.None)
            | (!hadReplied && HasReplied ? WriteSteps.Reply : WriteSteps.None)
            | (acks == list.Primaries.Length ? WriteSteps.Finish : WriteSteps.None);
    }

    /// <summary>Gives a primary's slot the state that the counted events would have left.</summary>
    public readonly void CopyTo(WriteSlot slot)
    {
        var bit = BitOf(slot.Primary);
        (slot.PrimaryAcked, slot.Durable) = ((_acked & bit) != 0, (_durable & bit) != 0);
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
