using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>An action that a <see cref="ReapRound"/> requests from its driver. A closed set.</summary>
internal abstract record ReapEffect
{
    private ReapEffect()
    {
    }

    /// <summary>Query a primary for the keys that it has in these states and can reap, then call OnAgreed or OnFailed.</summary>
    public sealed record Propose(NodeId Node, RingEpoch Epoch, IReadOnlyList<KeyHash> Keys) : ReapEffect;

    /// <summary>Remove these keys from the local replica (Replica.OnReap for each).</summary>
    public sealed record Reap(IReadOnlyList<KeyHash> Keys) : ReapEffect;

    /// <summary>Request that a primary remove these keys. Do not wait for a reply.</summary>
    public sealed record Commit(NodeId Node, RingEpoch Epoch, IReadOnlyList<KeyHash> Keys) : ReapEffect;

    /// <summary>The last effect, with the number of keys that all primaries agreed to remove.</summary>
    public sealed record End(int Reaped) : ReapEffect;
}
