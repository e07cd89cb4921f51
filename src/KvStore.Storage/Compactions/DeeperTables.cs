using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Checks whether the tables below a compaction's output level may hold a key. Keys must be queried in ascending order.
/// <para>The keys come from the disk, so their order is not asserted. <c>ModelSpec</c> checks that deleted keys stay
/// deleted.</para>
/// </summary>
internal sealed class DeeperTables(TableSet tables, int outputLevel)
{
    private readonly int[] _next = new int[TableSet.LevelCount];

    internal bool MayHold(ReadOnlySpan<byte> userKey)
    {
        for (int level = outputLevel + 1; level < tables.Depth; level++)
        {
            TableInfo[] run = tables.Levels[level];
            ref int at = ref _next[level];
            while (at < run.Length && InternalKey.UserKey(run[at].Largest).SequenceCompareTo(userKey) < 0)
                at++;
            if (at < run.Length && InternalKey.UserKey(run[at].Smallest).SequenceCompareTo(userKey) <= 0)
                return true;
        }

        return false;
    }

    /// <summary>The end is exclusive.</summary>
    internal bool MayHold(byte[] begin, byte[] end) =>
        Enumerable.Range(outputLevel + 1, Math.Max(0, tables.Depth - outputLevel - 1))
            .Any(level => tables.Intersecting(level, new UserKeyRange(begin, end)).Any());
}
