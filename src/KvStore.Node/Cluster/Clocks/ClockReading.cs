using KvStore.Core.Clocks;

namespace KvStore.Node.Clocks;

/// <summary>One reading of a <see cref="NodeClock"/>, which the requests of a batch share.</summary>
/// <param name="Cluster">The last comparison with the other nodes' clocks.</param>
/// <param name="Elapsed">The monotonic clock.</param>
/// <param name="Now">The value of <see cref="NodeClock.Now"/>.</param>
internal readonly record struct ClockReading(ClusterTime Cluster, TimeSpan Elapsed, long Now);
