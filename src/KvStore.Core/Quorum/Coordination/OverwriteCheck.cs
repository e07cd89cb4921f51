using KvStore.Core.Elections;

namespace KvStore.Core.Coordination;

/// <summary>
/// The way in which a plain write learns of the acknowledged writes that its coordinator lacks, for example after a restart.
/// Without a check an overwrite would become their sibling, and a write with a context could replace a counter or a collection.
/// </summary>
internal enum OverwriteCheck : byte
{
    /// <summary>The write replaces only what its coordinator holds.</summary>
    None,

    /// <summary>
    /// The other primaries accept the write only if it supersedes their copy. If none does, it starts again with a read.
    /// </summary>
    Conditional,

    /// <summary>The coordinator first reads a majority of the primaries (<see cref="OverwriteRead"/>).</summary>
    Read,
}

/// <summary>Chooses the <see cref="OverwriteCheck"/> of a plain write.</summary>
internal static class OverwriteChecks
{
    /// <param name="view">The coordinator's view of the primaries.</param>
    /// <param name="quorum">The write's quorum.</param>
    /// <param name="hasTerm">Whether the coordinator is an elected leader.</param>
    /// <param name="areAllHealthy">Whether all primaries are reachable, and none is slow.</param>
    public static OverwriteCheck Choose(in PartitionView view, Quorum quorum, bool hasTerm, bool areAllHealthy)
    {
        var list = view.PreferenceList;
        // The client has chosen not to wait for a majority, or none could reply.
        if (quorum.W < quorum.Majority || !(areAllHealthy || view.ReachesMajority)) return OverwriteCheck.None;

        // The coordinator and one other primary are a majority of only one of the two sets.
        if (list.IsMoving) return OverwriteCheck.Read;

        // A majority of one or two primaries includes the coordinator, so it has missed nothing.
        if (list.Primaries.Length < 3) return OverwriteCheck.None;

        // Only an elected leader holds its write back, so that it can discard it. One acceptance must make a majority.
        if (!hasTerm || list.Primaries.Length > 3) return OverwriteCheck.Read;

        // If one primary refused the condition, the outcome would be unknown until the slow one replied.
        return areAllHealthy || !HasSlowPrimary(view) ? OverwriteCheck.Conditional : OverwriteCheck.Read;
    }

    private static bool HasSlowPrimary(in PartitionView view)
    {
        foreach (var node in view.PreferenceList.Primaries)
        {
            if (view.IsRoutable(node) && view.IsSlow(node)) return true;
        }
        return false;
    }
}
