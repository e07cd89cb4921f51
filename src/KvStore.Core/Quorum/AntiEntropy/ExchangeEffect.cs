using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>An action that one side of an exchange requests from its driver. A closed set; effects run in order.</summary>
internal abstract record ExchangeEffect
{
    private ExchangeEffect()
    {
    }

    /// <summary>Send to the other side.</summary>
    public sealed record Send(ExchangeMessage Message) : ExchangeEffect;

    /// <summary>Call OnRecheck after this delay.</summary>
    public sealed record StartRecheck(TimeSpan After) : ExchangeEffect;

    /// <summary>
    /// List the keys and state hashes of these leaves in key order, then call OnListed. Report unreadable data to the replica
    /// first (Replica.OnDamageFound), which ends this exchange.
    /// </summary>
    /// <param name="Level">The tree level of the leaves.</param>
    /// <param name="Leaves">The positions of the leaves in that level.</param>
    /// <param name="Range">The range of keys to list.</param>
    /// <param name="Most">The maximum number of keys, counted from the start of the range.</param>
    public sealed record ListKeys(int Level, IReadOnlyList<int> Leaves, KeyRange Range, int Most) : ExchangeEffect;

    /// <summary>Read the states of these keys, then call OnRead. Omit keys that no longer exist.</summary>
    public sealed record ReadStates(IReadOnlyList<BucketKey> Keys) : ExchangeEffect
    {
        /// <summary>The estimated size of the message for which they are read. A message can take several reads.</summary>
        public long MessageBytes { get; init; }
    }

    /// <summary>Merge these states into the replica. When all are stored, call OnMerged with the resulting states.</summary>
    public sealed record Merge(IReadOnlyList<KeyState> States) : ExchangeEffect
    {
        /// <summary>The estimated size of the large local states that the merge loads.</summary>
        public long LoadedBytes { get; init; }

        /// <summary>
        /// In a fill, the events that the source has seen. Those that its state lacks are removed
        /// (Replica.OnMergeFromSource), and a state may be empty. Otherwise null.
        /// </summary>
        public VersionVector? SeenBySource { get; init; }
    }

    /// <summary>
    /// Remove the key from the replica if it is still in this state (Replica.OnForget). The peer, a primary, has seen all of this
    /// state and has since reaped the key.
    /// </summary>
    public sealed record Forget(BucketKey Key, ulong Hash) : ExchangeEffect;

    /// <summary>
    /// Notify the replica that it has all of the peer's states, and so every event in the peer's seen claim
    /// (Replica.OnExchangeCompleted).
    /// </summary>
    public sealed record RaiseWatermarks(SeenClaim ByPeer) : ExchangeEffect;

    /// <summary>The last effect. It counts the keys that differed; bytes are not counted here.</summary>
    public sealed record End(ExchangeEnd Outcome, long KeysSent, long KeysReceived) : ExchangeEffect;
}
