using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Coordination;

/// <summary>An action that a <see cref="PutOperation"/> requests. A closed set; executed in order.</summary>
internal abstract record PutEffect
{
    private PutEffect()
    {
    }

    /// <summary>Have the local replica mint and store the write, then call OnMinted and OnAck, or OnRefused.</summary>
    /// <param name="Epoch">The epoch that the request carries.</param>
    /// <param name="FallbackFor">The primary for which this node keeps its copy; null if this node is a primary.</param>
    public sealed record Mint(RingEpoch Epoch, NodeId? FallbackFor) : PutEffect;

    /// <summary>Send the sibling set to a replica.</summary>
    /// <param name="Node">The recipient.</param>
    /// <param name="Epoch">The epoch that the message carries.</param>
    /// <param name="Set">The coordinator's full sibling set.</param>
    /// <param name="FallbackFor">The primary for which the recipient keeps a hint; null if it is a primary.</param>
    public sealed record Send(NodeId Node, RingEpoch Epoch, SiblingSet Set, NodeId? FallbackFor) : PutEffect;

    /// <summary>Pass a verdict on the proposed write to the local replica, which then acknowledges or refuses it.</summary>
    public sealed record SendVerdict(ProposalVerdict Verdict) : PutEffect;

    /// <summary>Call OnHedge after this long, unless finished.</summary>
    public sealed record StartHedgeTimer(TimeSpan After) : PutEffect;

    /// <summary>Call OnTimeout after this long, unless finished.</summary>
    public sealed record StartTimer(TimeSpan After) : PutEffect;

    /// <summary>Keep a hint on this node for its own copy. It does not count toward the quorum.</summary>
    public sealed record LeaveHint(NodeId Primary, SiblingSet Set) : PutEffect;

    /// <summary>Have anti-entropy compare the partition soon with a primary that did not acknowledge and has no hint.</summary>
    public sealed record MarkDirty(NodeId Primary) : PutEffect;

    /// <summary>Get a ring of at least this epoch and call OnPreferenceList with the preference list made from it.</summary>
    public sealed record RefreshRing(RingEpoch AtLeast) : PutEffect;

    /// <summary>Answer the client. Exactly one for each operation.</summary>
    public sealed record Reply(PutOutcome Outcome) : PutEffect;

    /// <summary>The operation is finished. Always the last effect.</summary>
    public sealed record Finish : PutEffect
    {
        /// <summary>The singleton.</summary>
        public static readonly Finish Instance = new();
    }
}
