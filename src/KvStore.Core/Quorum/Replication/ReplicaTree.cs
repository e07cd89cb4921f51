using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Replication;

/// <summary>
/// Maintains the hash tree of one <see cref="Replica"/>, and decides when to rebuild it. Not thread-safe.
/// <para>Invariant: a fallback's tree is never complete, so it takes part in no exchange. A fallback drops keys after delivery,
/// and a primary would mistake them for reaped keys.</para>
/// </summary>
/// <param name="tree">The first tree.</param>
/// <param name="maxDepth">The depth beyond which a tree does not grow. Its leaves then have more keys.</param>
internal sealed class ReplicaTree(HashTree tree, int maxDepth)
{
    public HashTree Current { get; private set; } = tree;

    /// <summary>Requests a rebuild at startup if a primary's tree is incomplete.</summary>
    public void Start(ReplicaRole role, List<ReplicaEffect> effects)
    {
        if (role == ReplicaRole.Fallback)
            Current.Retire();
        else if (!Current.IsComplete)
            effects.Add(new ReplicaEffect.RebuildTree(Current));
    }

    /// <summary>A key's state changed.</summary>
    public void Update(BucketKey key, ulong before, ulong after) => Current.Update(Token.Of(key), before, after);

    /// <summary>
    /// Rebuilds a crowded tree with more levels. Call it before a store: the scan does not see that store, so the new tree must
    /// receive the update.
    /// </summary>
    public void Grow(ReplicaRole role, List<ReplicaEffect> effects)
    {
        if (Current is { IsCrowded: true, IsComplete: true } && Current.Depth < maxDepth)
            Rebuild(role, effects, Current.Keys);
    }

    /// <summary>Retires the current tree, which ends its exchanges. A primary then builds a new one.</summary>
    /// <param name="role">The replica's role.</param>
    /// <param name="effects">Receives the request for a scan.</param>
    /// <param name="keys">The number of keys that the new tree is sized for; null keeps the depth.</param>
    public void Rebuild(ReplicaRole role, List<ReplicaEffect> effects, long? keys = null)
    {
        Current.Retire();
        if (role == ReplicaRole.Fallback)
            return;
        Current = new HashTree(keys is { } expected ? DepthFor(expected) : Current.Depth, isComplete: false);
        effects.Add(new ReplicaEffect.RebuildTree(Current));
    }

    private int DepthFor(long keys) => Math.Min(HashTree.DepthFor(keys), maxDepth);
}
