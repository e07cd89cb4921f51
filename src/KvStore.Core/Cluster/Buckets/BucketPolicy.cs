using KvStore.Core.Causality;

namespace KvStore.Core.Buckets;

/// <summary>
/// The handling of concurrent writes. It is fixed at creation, because each policy stores different data for a key.
/// </summary>
public enum BucketPolicy : byte
{
    /// <summary>All concurrent values are kept and returned: <see cref="ConflictPolicy.Siblings"/>.</summary>
    Siblings = 0,

    /// <summary>The latest timestamp wins: <see cref="ConflictPolicy.LastWriterWins"/>.</summary>
    LastWriterWins = 1,

    /// <summary>Writes are never concurrent: the keys of a partition change through one replicated log.</summary>
    Strong = 2,
}
