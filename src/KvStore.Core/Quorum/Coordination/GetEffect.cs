using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>An action that a <see cref="GetOperation"/> requests. A closed set; executed in order.</summary>
internal abstract record GetEffect
{
    private GetEffect()
    {
    }

    /// <summary>Ask a replica (it may be on this node) for the key.</summary>
    public sealed record SendRead(NodeId Node, RingEpoch Epoch) : GetEffect;

    /// <summary>Call OnHedge after this long, unless finished.</summary>
    public sealed record StartHedgeTimer(TimeSpan After) : GetEffect;

    /// <summary>Call OnTimeout after this long, unless finished.</summary>
    public sealed record StartTimer(TimeSpan After) : GetEffect;

    /// <summary>Read repair: have a stale primary merge this state. Call OnRepaired or OnRefused if it replies.</summary>
    public sealed record Repair(NodeId Node, RingEpoch Epoch, SiblingSet Set) : GetEffect;

    /// <summary>Get a ring of at least this epoch and call OnPreferenceList with the preference list made from it.</summary>
    public sealed record RefreshRing(RingEpoch AtLeast) : GetEffect;

    /// <summary>Answer the client. Exactly one for each operation.</summary>
    public sealed record Reply(GetOutcome Outcome) : GetEffect;

    /// <summary>The operation is finished. Always the last effect.</summary>
    public sealed record Finish : GetEffect
    {
        /// <summary>The singleton.</summary>
        public static readonly Finish Instance = new();
    }
}
