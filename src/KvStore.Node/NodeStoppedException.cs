using KvStore.Node.Membership;

namespace KvStore.Node;

/// <summary>Thrown when a node stops before it has accepted any request.</summary>
public sealed class NodeStoppedException : Exception
{
    /// <param name="isExcluded">Whether the node was removed from the ring. Otherwise the log has the reason.</param>
    internal NodeStoppedException(bool isExcluded)
        : this(isExcluded, rejoinsAt: null)
    {
    }

    internal NodeStoppedException(bool isExcluded, DateTimeOffset? rejoinsAt)
        : base(isExcluded
            ? $"This node was removed from the ring. It was not started. {NodeRetirement.HowToRejoin(rejoinsAt)}"
            : "This node stopped during its start. The log says why.") => IsExcluded = isExcluded;

    internal NodeStoppedException(string why)
        : base(why)
    {
    }

    public bool IsExcluded { get; }
}
