using KvStore.Core.Placement;

namespace KvStore.Data.Archives;

/// <summary>The last ring with a member that is now gone.</summary>
/// <param name="Ring">The ring, or null if the follower has not seen it.</param>
/// <param name="Until">The stamp of the last cut that may belong to it.</param>
internal sealed record FormerRing(Ring? Ring, long Until);
