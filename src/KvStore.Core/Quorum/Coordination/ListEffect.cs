using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>An action that a <see cref="ListOperation"/> requests. A closed set.</summary>
internal abstract record ListEffect
{
    private ListEffect()
    {
    }

    /// <summary>Request a page from this primary.</summary>
    public sealed record SendList(NodeId Node, RingEpoch Epoch) : ListEffect
    {
        /// <inheritdoc cref="StoredRange.OmitsStates"/>
        public bool OmitsStates { get; init; }
    }

    /// <summary>Fetch the newer ring from this primary, and call OnPreferenceList with its preference list.</summary>
    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : ListEffect;

    /// <summary>Reply to the client. The operation is finished.</summary>
    public sealed record Reply(ListOutcome Outcome) : ListEffect;
}
