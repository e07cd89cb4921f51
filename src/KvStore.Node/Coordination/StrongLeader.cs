using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Node.Coordination;

/// <summary>The state of a strong key that this node leads. Owned by <see cref="StrongLeadersActor"/>.</summary>
internal sealed class StrongLeader(BucketKey key, RegisterLeader register)
{
    public BucketKey Key => key;

    public RegisterLeader Register => register;

    /// <summary>The number of replicas of the key's bucket.</summary>
    public int Copies { get; set; }

    /// <summary>The size in bytes that this entry was charged when it entered the cache of idle leaders.</summary>
    public int CachedBytes { get; set; }

    /// <summary>The correlation ID of the latest request to the acceptors. Replies with another ID are ignored.</summary>
    public long Tag { get; set; }
}
