using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>An action that a <see cref="RetireRound"/> requests from its driver. A closed set.</summary>
internal abstract record RetireEffect
{
    private RetireEffect()
    {
    }

    /// <summary>Request a primary's seen events and current incarnation, then call OnSeen or OnFailed.</summary>
    public sealed record RequestSeen(NodeId Primary, RingEpoch Epoch) : RetireEffect;

    /// <summary>List the local keys whose states satisfy <see cref="RetireRound.Needs"/>, then call OnListed.</summary>
    public sealed record ListKeys : RetireEffect
    {
        public static readonly ListKeys Instance = new();
    }

    /// <summary>Send a key's state to the primary as a merge. Call OnStored when it is durable there, or else OnFailed.</summary>
    public sealed record Push(NodeId Primary, RingEpoch Epoch, BucketKey Key) : RetireEffect;

    /// <summary>
    /// Request that the primary add these origins to its seen claim (Replica.TryAdopt), then call OnAdopted or OnFailed.
    /// </summary>
    public sealed record Adopt(NodeId Primary, RingEpoch Epoch, Incarnation PrimaryIncarnation, VersionVector Origins)
        : RetireEffect;

    /// <summary>Record that a primary's seen claim now includes these origins (Replica.OnRetired).</summary>
    public sealed record Retired(VersionVector Origins) : RetireEffect;

    /// <summary>
    /// The last effect. The operation that waited for the round may continue, whether or not the round succeeded.
    /// </summary>
    public sealed record End(bool IsRetired) : RetireEffect;
}
