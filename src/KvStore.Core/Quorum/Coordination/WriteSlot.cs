using KvStore.Core.Identity;
using KvStore.Core.Placement;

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

    /// <summary>Whether the primary has refused the write's condition. It gets the write again once that is accepted.</summary>
    public bool FailedCondition { get; set; }

    /// <summary>Whether a reply from the fallback is pending.</summary>
    public bool FallbackPending { get; set; }

    /// <summary>Whether the coordinator keeps a hint for the primary.</summary>
    public bool Hinted { get; set; }

    /// <summary>Whether the primary or its fallback has acknowledged.</summary>
    public bool Filled => PrimaryAcked || FallbackAcked;

    /// <summary>Whether the primary has shown that it is reachable, by an acknowledgment or a refusal.</summary>
    public bool HasPrimaryReplied => PrimaryAcked || PrimaryRefused || FailedCondition;

    /// <summary>Whether a reply from the primary or its fallback is pending.</summary>
    public bool Pending => PrimaryPending || FallbackPending;

    /// <summary>Whether the stored copies are in two sites. If a quorum needs several durable ones, only those count.</summary>
    public static bool SpanSites(List<WriteSlot> slots, PreferenceList list, Quorum quorum, bool orPending) =>
        list.Spans(primary => slots.Find(slot => slot.Primary == primary) is { } own
            && (((quorum.Sloppy ? own.Filled : own.PrimaryAcked) && (own.Durable || quorum.DW < 2))
                || (orPending && (quorum.Sloppy ? own.Pending : own.PrimaryPending))));

    /// <summary>Records an acknowledgment, if it is from this slot's primary or fallback.</summary>
    public void OnAck(NodeId from, bool durable)
    {
        if (from == Primary)
        {
            PrimaryAcked = true;
            PrimaryPending = false;
        }
        else if (from == Fallback)
        {
            FallbackAcked = true;
            FallbackPending = false;
        }
        else
            return;
        Durable |= durable;
    }

    /// <summary>
    /// Carries acknowledgments over from the slots of the previous preference list. A node counts for itself if it is now a
    /// primary, and otherwise for the primary that it replaces.
    /// </summary>
    public void CarryOver(WriteSlot[] previous, PreferenceList current)
    {
        foreach (var old in previous)
        {
            if (old.Primary == Primary)
            {
                PrimaryAcked |= old.PrimaryAcked;
                PrimaryRefused |= old.PrimaryRefused;
                Hinted |= old.Hinted;
                Durable |= old.Durable;
                if (old is { FallbackAcked: true, Fallback: { } fallback } && (Fallback ?? fallback) == fallback
                    && !current.IsPrimary(fallback) && current.MayReplace(fallback, Primary))
                {
                    Fallback = fallback;
                    FallbackAcked = true;
                }
            }
            else if (old.Fallback == Primary && old.FallbackAcked)
            {
                PrimaryAcked = true;
                Durable |= old.Durable;
            }
        }
    }
}
