using KvStore.Core.Identity;

namespace KvStore.Ports.Transactions;

/// <summary>
/// What a Redis connection and <see cref="MultiKeyRunner"/> tell each other about one command. The connection reads the results
/// once the command has finished.
/// </summary>
internal sealed class CommandOrigin
{
    /// <summary>Set on the cluster port, where a command must not combine keys of different slots.</summary>
    public bool KeepsSlots { get; init; }

    /// <summary>Whether its reads do not count as uses of their keys, because of CLIENT NO-TOUCH.</summary>
    public bool IsInspection { get; set; }

    /// <summary>On the cluster port, returns the partitions whose keys a script lists; otherwise null.</summary>
    public Func<IReadOnlySet<PartitionId>?>? Share { get; init; }

    /// <summary>Shared by consecutive scripts of a connection, which their lane keeps in order; or null.</summary>
    public ScriptSequence? Sequence { get; set; }

    /// <summary>The end of the previous script of the sequence. Outside its lane, the command must wait for it.</summary>
    public Task? Previous { get; set; }

    /// <summary>Completed once the command is in its lane, so that the next script of the sequence may start.</summary>
    public TaskCompletionSource? Queued { get; set; }

    /// <summary>
    /// Is called once a transaction has reserved all its keys, so that any later request on them waits for its decision. Returns
    /// whether the command has given up its latches, and so must not run again. Null unless that transaction is all that it does.
    /// </summary>
    public Func<bool>? TryPlace { get; set; }

    /// <summary>Whether the command may set <see cref="WantsLatches"/>.</summary>
    public bool MayWantLatches { get; set; }

    /// <summary>
    /// Set by a read whose keys keep changing. Its reply is discarded, and it runs again while their writers wait at all nodes.
    /// </summary>
    public bool WantsLatches { get; set; }

    /// <summary>The number of partitions across which it has run; at most 1 if one leader has run it.</summary>
    public int Partitions { get; set; }
}

/// <summary>Consecutive scripts of one connection. Owned by their lane.</summary>
internal sealed class ScriptSequence
{
    /// <summary>When one last succeeded. As for other commands, the wait for the connection's own is not timed.</summary>
    public long AdvancedAt { get; set; }
}
