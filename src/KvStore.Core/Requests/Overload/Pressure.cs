namespace KvStore.Core.Overload;

/// <summary>What admission needs from the node's health checks.</summary>
/// <param name="IsLoaded">Whether the limit is in use, so that all peers must be probed.</param>
/// <param name="SeesLag">Whether this node has measured a lagging replica, so that its peers must be told.</param>
internal readonly record struct Pressure(bool IsLoaded, bool SeesLag);
