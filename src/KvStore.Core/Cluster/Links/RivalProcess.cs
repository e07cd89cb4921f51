namespace KvStore.Core.Links;

/// <summary>
/// A later start of a peer that has appeared while the link to the earlier one is open. Either the peer has restarted without
/// closing its connection, or this is a clone of its disk, with stale votes. Owned by the link; not thread-safe.
/// <para>Invariant: it counts as a clone only if both processes provably ran at once. A late message proves nothing.</para>
/// </summary>
/// <param name="process">The new process.</param>
/// <param name="lastBatch">The last batch that was sent before it appeared.</param>
internal sealed class RivalProcess(ulong process, ulong lastBatch)
{
    private const int TicksToTakeOver = 3;

    private int _silentTicks;

    public ulong Process => process;

    public bool IsClone { get; private set; }

    /// <summary>Whether the old process has stopped answering.</summary>
    public bool MayTakeOver => !IsClone && _silentTicks >= TicksToTakeOver;

    public void OnTick() => _silentTicks++;

    /// <summary>Records a message of the old process, and the last batch that it has received.</summary>
    public void OnOldProcess(ulong acknowledged = 0)
    {
        _silentTicks = 0;
        IsClone = IsClone || acknowledged > lastBatch;
    }
}
