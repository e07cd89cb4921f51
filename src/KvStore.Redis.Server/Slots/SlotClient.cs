using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server.Slots;

/// <summary>The additional state of a connection to the cluster port. Owner: that connection's reader.</summary>
internal sealed class SlotClient(SlotDirectory directory)
{
    public SlotDirectory Directory => directory;

    /// <summary>Set by READONLY: reads are served by this node, whichever node leads their keys.</summary>
    public bool ReadsHere { get; set; }

    /// <summary>Set by ASKING: the next command is not redirected.</summary>
    public bool IsAsking { get; set; }

    /// <summary>Returns the redirection for a command's first key, or null to run the command here.</summary>
    public RespReply.Error? Redirect(RespCommandInfo info, IReadOnlyList<ReadOnlyMemory<byte>> arguments, bool isInTransaction)
    {
        // Never redirect part of a transaction: if only WATCH were redirected, the commands behind it would run unguarded.
        var stays = isInTransaction || info.Name is "WATCH" or RestoreCommands.Asking || IsAsking
            || (ReadsHere && info.Has(CommandFlags.Reads));
        IsAsking = false;
        var ((first, _, _), among) = info.LocateKeys(arguments);
        return stays || first == 0 || first > among.Count ? null : directory.Redirect(among[first - 1].Span);
    }
}
