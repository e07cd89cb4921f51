using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Node.Sweeping;

/// <summary>
/// For each partition the earliest time at which one of its strong keys may be due, in milliseconds since 1970 (UTC): until then nobody reads it through.
/// After a start every partition is due. Any thread.
/// </summary>
internal sealed class SweepTimes
{
    private readonly long[] _due = new long[PartitionId.MaxCount];

    /// <summary>A record that can be read by now is due then.</summary>
    public void Note(PartitionId partition, long dueAt)
    {
        ref var due = ref _due[partition.Value];
        for (var known = Volatile.Read(ref due); dueAt < known; known = Volatile.Read(ref due)) Interlocked.CompareExchange(ref due, dueAt, known);
    }

    /// <summary>Whether the partition is due. If so the caller reads it through, and notes what it leaves.</summary>
    public bool TryTake(PartitionId partition, long wall)
    {
        if (Volatile.Read(ref _due[partition.Value]) > wall) return false;
        Interlocked.Exchange(ref _due[partition.Value], RegisterSweep.Never);
        return true;
    }
}
