using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>Buckets whose keys are to be deleted.</summary>
/// <param name="Names">The sorted names of the buckets to delete, or to keep if <c>AllButThese</c> is set.</param>
/// <param name="AllButThese">Whether to delete all buckets except <paramref name="Names"/>. Used when drop records are
/// incomplete, or when this list is shorter.</param>
internal sealed record GoneBuckets(ImmutableArray<BucketName> Names, bool AllButThese)
{
    internal bool Includes(BucketName bucket) => Names.Contains(bucket) != AllButThese;
}
