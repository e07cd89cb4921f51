using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Placement;

namespace KvStore.Core.Leaders;

/// <summary>
/// The split-brain protection of a bucket. It applies where leaders are elected. Pure.
/// <para>Invariant: a command that needs the majority runs in a term, on what a majority of complete primaries has, and is
/// acknowledged by a majority of the primaries.</para>
/// </summary>
internal static class MajorityRule
{
    /// <summary>Returns whether only an elected leader may run a function.</summary>
    public static bool NeedsTerm(IKeyFunction function, BucketDefinition bucket, Ring ring, PreferenceList list) =>
        bucket.SplitBrainProtection && function.NeedsMajority && Mandate.IsRequired(ring, list, bucket.Quorum);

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
