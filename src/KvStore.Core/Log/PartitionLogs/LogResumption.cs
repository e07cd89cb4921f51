using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The first work of every log after a rewind, also of one that has lost nothing, because partitions refer to each other.
/// <para>Invariant: no call runs under a ring with a rewind before its log has resumed.</para>
/// </summary>
internal static class LogResumption
{
    /// <summary>The least rise of the floor, in case the clock has been set back since the previous rewind.</summary>
    private const long MinRise = 1L << 32;

    public static bool IsDue(Ring ring, in LogAgenda agenda) => agenda.Epoch < ring.Rewinds.Epoch;

    public static void Run(BatchContext batch)
    {
        var floor = Math.Max(batch.RewindFloor + MinRise, batch.Time.WallMilliseconds * 1000);
        batch.Rows.Put(RowKeys.RewindFloor, RowKeys.BigEndian((ulong)floor));
        batch.RewindFloor = floor;
        JournalReindex.Begin(batch);
        batch.Options.Extension?.Resume(batch);
    }
}
