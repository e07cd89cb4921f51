using KvStore.Server.Resp.Commands;

namespace KvStore.Server.Resp.Slots;

/// <summary>What a connection to the cluster port has beyond others. Owner: that connection's reader.</summary>
internal sealed class SlotClient(SlotDirectory directory)
{
    public SlotDirectory Directory => directory;

    /// <summary>READONLY: its reads are carried out here, wherever their keys are at home.</summary>
    public bool ReadsHere { get; set; }

    /// <summary>ASKING: so is its next command.</summary>
    public bool IsAsking { get; set; }

    /// <summary>What to answer in place of its next command; null to carry that out here. The first key decides.</summary>
    public RespReply.Error? Redirect(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments, bool isInTransaction)
    {
        // A transaction stays whole: were its WATCH alone sent on, what is on its way behind that would run unguarded.
        var stays = isInTransaction || info.Name is "WATCH" or RestoreCommands.Asking || IsAsking || (ReadsHere && info.Has(CommandFlags.ReadOnly));
        IsAsking = false;
        var ((first, _, _), among) = info.LocateKeys(arguments);
        return stays || first == 0 || first > among.Count ? null : directory.Redirect(among[first - 1].Span);
    }
}
