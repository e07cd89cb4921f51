using KvStore.Core.Buckets;
using KvStore.Core.Placement;

namespace KvStore.Core.RollingUpgrade;

/// <summary>
/// What waits for cluster version 7, because release 0.5.0 cannot read it. Pure.
/// <para>This folder exists only for the rolling upgrade from that release. Each predicate takes a cluster version, and is true
/// from version 7 on. To end the support, delete the folder, and in each caller the branch for a false result.</para>
/// </summary>
internal static class Version7
{
    /// <summary>Whether a ring records since when each partition has waited for its move.</summary>
    public static bool HasImageEpochs(int level) => IsReached(level);

    /// <summary>Whether a conditional write can also require that its key still has a value.</summary>
    public static bool CanRequireValue(int level) => IsReached(level);

    /// <summary>Whether a conditional write can carry a time to live instead of an expiry time.</summary>
    public static bool SendsTimeToLive(int level) => IsReached(level);

    /// <summary>Whether a page can begin after a member of a sorted set or after a long name, instead of at an index.</summary>
    public static bool PagesAfterMembers(int level) => IsReached(level);

    /// <summary>Whether the pages of a collection carry ids, by which a reader notices that it was replaced.</summary>
    public static bool PagesHaveIds(int level) => IsReached(level);

    /// <summary>Whether a move or copy to another partition or database can carry all siblings.</summary>
    public static bool MovesSiblings(int level) => IsReached(level);

    /// <summary>Whether a key's expiry can be extended on the condition that its value is unchanged.</summary>
    public static bool RenewsConditionally(int level) => IsReached(level);

    /// <summary>Whether every node runs the operations of .NET clients on tables.</summary>
    public static bool ServesTablesToClients(int level) => IsReached(level);

    /// <summary>Whether a client's listing can carry a pattern.</summary>
    public static bool ListsByPattern(int level) => IsReached(level);

    /// <summary>Whether an increment can be refused because it would discard a sibling.</summary>
    public static bool ChecksIncrements(int level) => IsReached(level);

    /// <summary>Whether a change that keeps a string's value can be sent without it.</summary>
    public static bool OmitsKeptValues(int level) => IsReached(level);

    /// <summary>Whether a change of a collection can remove a range, and its pages can record the sizes of subtrees.</summary>
    public static bool RemovesRanges(int level) => IsReached(level);

    /// <summary>
    /// Whether a large string is stored so that a new expiry does not write it again. Images and backups carry that form.
    /// </summary>
    public static bool PatchesRecords(int level) => IsReached(level);

    /// <summary>Whether a large collection keeps its pages when it is renamed.</summary>
    public static bool RenamesInPlace(int level) => IsReached(level);

    /// <summary>Whether a node tells the others when a bucket has grown above its size limit.</summary>
    public static bool AnnouncesCrossedLimits(int level) => IsReached(level);

    /// <summary>Whether a blocking pop can be limited to the element that its node has seen.</summary>
    public static bool PopsSeenElements(int level) => IsReached(level);

    /// <summary>Whether a script's reply can list the keys that it has read.</summary>
    public static bool ListsScriptReads(int level) => IsReached(level);

    /// <summary>Whether the nodes pause the writes that could change what a script lists.</summary>
    public static bool PausesWrites(int level) => IsReached(level);

    /// <summary>Whether a connection's consecutive commands on one key can share a request.</summary>
    public static bool RunsSequences(int level) => IsReached(level);

    /// <summary>Whether the other nodes take part in the latches that order a pipeline.</summary>
    public static bool SharesLatches(int level) => IsReached(level);

    /// <summary>Whether a replica can commit its part of a transaction by its id, without being sent the results.</summary>
    public static bool CommitsPartsById(int level) => IsReached(level);

    /// <summary>Whether a journal's requests can carry the fence of their writer.</summary>
    public static bool FencesWriters(int level) => IsReached(level);

    /// <summary>Whether the logs count the removals of snapshots.</summary>
    public static bool CountsSnapshotRemovals(int level) => IsReached(level);

    /// <summary>Whether a refused table transaction can cancel the earlier requests with its token.</summary>
    public static bool CancelsTokens(int level) => IsReached(level);

    /// <summary>Whether a table stays hidden until its restore has finished.</summary>
    public static bool HidesUnfinishedTables(int level) => IsReached(level);

    /// <summary>Whether a bucket can have a change feed.</summary>
    public static bool HasFeeds(int level) => IsReached(level);

    /// <summary>Whether a bucket without split-brain protection is one for which a user has turned it off.</summary>
    public static bool RecordsDeclinedProtection(int level) => IsReached(level);

    /// <summary>
    /// Whether a running peer is certain to have a ring that this release serves, given the highest version that it announces.
    /// Release 0.5.0 also runs with older rings.
    /// </summary>
    public static bool HasServedRing(int highest) => IsReached(highest);

    /// <summary>
    /// Returns a ring's buckets at a higher version. All get split-brain protection, because version 6 does not record whether a
    /// user has turned it off, or the bucket has never had it.
    /// </summary>
    public static BucketCatalogue BucketsAt(int level, Ring before) =>
        IsReached(level) && !IsReached(before.Level) ? before.Buckets.WithProtection() : before.Buckets;

    private static bool IsReached(int level) => level >= ClusterVersion.V7;
}
