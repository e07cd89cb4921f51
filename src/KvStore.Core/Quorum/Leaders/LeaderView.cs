using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Leaders;

/// <summary>A leader's view of the cluster at the time of an event.</summary>
/// <param name="PreferenceList">The partition's preference list in the current ring.</param>
/// <param name="ReachabilityVersion">A number that changes whenever a node becomes reachable or unreachable.</param>
/// <param name="IsRoutable">Tests whether a request may be sent to a node now.</param>
/// <param name="Now">The node's monotonic clock.</param>
internal readonly record struct LeaderView(
    PreferenceList PreferenceList, ulong ReachabilityVersion, Func<NodeId, bool> IsRoutable, TimeSpan Now);
