using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The first work of every log after a rewind, also of one that has lost nothing, because partitions refer to each other.
/// After a physical restore the partitions agree, and only the numbers that the original gave out later must not repeat.
/// <para>Invariant: no call runs under a ring with a rewind or a restore before its log has resumed.</para>
/// </summary>
internal static class LogResumption
{
    /// <summary>The least rise of the floor, in case the clock has been set back since the previous rewind.</summary>
    private const long MinRise = 1L << 32;

    public static bool IsDue(Ring ring, in LogAgenda agenda) =>
        agenda.Epoch < ring.Rewinds.Epoch || agenda.Epoch < ring.StrongEpochs.Restored;

    /// <param name="batch">The log's first batch under the new ring.</param>
    /// <param name="last">The agenda of the batch before it.</param>
    public static void Run(BatchContext batch, in LogAgenda last)
    {
        var floor = Math.Max(batch.RewindFloor + MinRise, batch.Time.WallMilliseconds * 1000);
        batch.Rows.Put(RowKeys.RewindFloor, RowKeys.BigEndian((ulong)floor));
        batch.RewindFloor = floor;
        if (last.Epoch < batch.Ring.Rewinds.Epoch)
        {
            JournalReindex.Begin(batch);
            batch.Options.Extension?.Resume(batch);
        }
        if (last.Epoch < batch.Ring.StrongEpochs.Restored) batch.Options.Extension?.ResumeRestored(batch);
    }
}
