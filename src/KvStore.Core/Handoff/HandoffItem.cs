using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Core.Handoff;

/// <summary>One streamed key with its siblings or, for a strong key, its acceptor state.</summary>
internal sealed record HandoffItem(BucketKey Key, SiblingSet? Siblings, AcceptorState<RegisterValue>? Register)
{
    /// <summary>A key of an ordinary bucket.</summary>
    public static HandoffItem Of(BucketKey key, SiblingSet siblings) => new(key, siblings, null);

    /// <summary>A strong key.</summary>
    public static HandoffItem Of(BucketKey key, AcceptorState<RegisterValue> register) => new(key, null, register);
}
