using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>
/// Tracks the copy of a write that is meant for one primary. An acknowledgment from the primary or its fallback fills the slot,
/// which counts at most once toward the quorum. Owned by one <see cref="PutOperation"/>.
/// </summary>
internal sealed class WriteSlot(NodeId primary)
{
    /// <summary>The primary that the slot belongs to.</summary>
    public NodeId Primary { get; } = primary;

    /// <summary>The current fallback, or null.</summary>
    public NodeId? Fallback { get; set; }

    /// <summary>Whether the primary has acknowledged.</summary>
    public bool PrimaryAcked { get; set; }

    /// <summary>Whether a fallback has acknowledged.</summary>
    public bool FallbackAcked { get; set; }

    /// <summary>Whether the primary or its fallback has reported the write as durable.</summary>
    public bool Durable { get; set; }

    /// <summary>Whether a reply from the primary is pending.</summary>
    public bool PrimaryPending { get; set; }

    /// <summary>Whether the primary is reachable but has refused.</summary>
    public bool PrimaryRefused { get; set; }

    /// <summary>Whether a reply from the fallback is pending.</summary>
    public bool FallbackPending { get; set; }

    /// <summary>Whether the coordinator keeps a hint for the primary.</summary>
    public bool Hinted { get; set; }

    /// <summary>Whether the primary or its fallback has acknowledged.</summary>
    public bool Filled => PrimaryAcked || FallbackAcked;

    /// <summary>Whether a reply from the primary or its fallback is pending.</summary>
    public bool Pending => PrimaryPending || FallbackPending;
}
