namespace KvStore.Core.Overload;

/// <summary>What admission needs from the node's health checks.</summary>
/// <param name="IsLoaded">Whether the limit is in use, so that all peers must be probed.</param>
/// <param name="SeesLag">Whether this node has measured a lagging replica, so that its peers must be told.</param>
internal readonly record struct Pressure(bool IsLoaded, bool SeesLag)
{
    /// <summary>Whether clients wait for a turn, so that the node is overloaded.</summary>
    public bool HasQueue { get; init; }
}
