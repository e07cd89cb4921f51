using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Strong;

/// <summary>The answer of a function that has done nothing yet. The driver submits its call again.</summary>
internal abstract record Postponed : LogAnswer
{
    private Postponed()
    {
    }

    /// <summary>A value has expired by this node's clock, and the other primaries' clocks are not known yet.</summary>
    public sealed record UntilClocksAreKnown : Postponed
    {
        public static readonly UntilClocksAreKnown Instance = new();
    }

    /// <summary>These keys may be in registers.</summary>
    public sealed record UntilImported(BucketDefinition Bucket, IReadOnlyList<Key> Keys) : Postponed;

    /// <summary>The function needs all keys of the bucket, and those after the cursor may be in registers.</summary>
    public sealed record UntilAllImported(BucketDefinition Bucket, ImportCursor Cursor) : Postponed;
}
