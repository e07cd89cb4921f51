using KvStore.Core.Placement;

namespace KvStore.Data.Archives;

/// <summary>The last ring in which a follower has seen a member that is now gone.</summary>
/// <param name="Ring">The ring.</param>
/// <param name="Until">The stamp of the last cut that was sealed under it.</param>
internal sealed record FormerRing(Ring Ring, long Until);
