using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Node.Coordination;

/// <summary>One node's reply to the inspection of a key.</summary>
/// <param name="Node">The node.</param>
/// <param name="IsPrimary">True for an old or new primary, false for a fallback.</param>
internal sealed record KeyCopy(NodeId Node, bool IsPrimary)
{
    /// <summary>The node's reply, or null if it returned no state.</summary>
    public ReadReply? Answer { get; init; }

    /// <summary>The reason why it returned no state.</summary>
    public Refusal Refusal { get; init; }
}
