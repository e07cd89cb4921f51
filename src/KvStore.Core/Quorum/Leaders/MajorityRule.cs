using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Replication;

namespace KvStore.Core.Leaders;

/// <summary>
/// The split-brain protection of a bucket. It applies where leaders are elected. Pure.
/// <para>Invariant: a request that needs the majority runs in a term, on what a majority of complete primaries has, and is
/// acknowledged by a majority of the primaries.</para>
/// </summary>
internal static class MajorityRule
{
    /// <summary>Returns whether a function needs the majority.</summary>
    public static bool AppliesTo(IKeyFunction function, BucketDefinition bucket) =>
        bucket.SplitBrainProtection && function.NeedsMajority;

    /// <summary>
    /// Returns whether a plain write needs the majority. A delete that does not name its versions would otherwise leave those
    /// that its side lacks, and the key would return.
    /// </summary>
    public static bool AppliesTo(bool isDelete, WriteMode mode, bool hasContext, BucketDefinition bucket)
    {
        var namesItsVersions = hasContext && mode == WriteMode.WithContext;
        return bucket.SplitBrainProtection && isDelete && !namesItsVersions;
    }

    /// <summary>
    /// Returns whether the changes of an available command need the majority. An addition to an expired collection deletes its
    /// members, although the majority may have postponed the expiry.
    /// </summary>
    public static bool AppliesTo(ReadOnlySpan<KeyContent> before, ReadOnlySpan<KeyContent?> after, BucketDefinition bucket)
    {
        if (!bucket.SplitBrainProtection) return false;
        for (var i = 0; i < before.Length; i++)
        {
            if (before[i].HasExpired && after[i] is { Members: not null }) return true;
        }
        return false;
    }

    public static string Refusal(BucketDefinition bucket) =>
        "This request needs a majority of the key's primaries, and too few can be reached. Nothing was changed. "
        + $"Try again, or use another node. Bucket '{bucket.Name}' refuses it because of its split-brain protection.";

    /// <summary>Returns the quorum of the read. A fallback or an incomplete primary may lack a lock that is taken.</summary>
    public static Quorum ForRead(Quorum quorum, int reachablePrimaries) => quorum.ForPreparedPart(reachablePrimaries);

    /// <summary>
    /// Returns the quorum of the write. Fallbacks know no terms, so they must not stand in for the majority. Beyond it, they
    /// still supply a larger W, or the copy in a second site.
    /// </summary>
    public static Quorum ForWrite(Quorum quorum) => quorum.WritingMajority;
}
