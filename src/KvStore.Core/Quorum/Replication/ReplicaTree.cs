using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Replication;

/// <summary>
/// Maintains the hash tree of one <see cref="Replica"/>, and decides when to rebuild it. Not thread-safe.
/// <para>Invariant: a fallback's tree is never complete, so it takes part in no exchange. A fallback drops keys after delivery,
/// and a primary would mistake them for reaped keys.</para>
/// </summary>
internal sealed class ReplicaTree(HashTree tree)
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

    /// <summary>Adds new keys to a complete tree. An empty one first gets the depth that they need, which saves a scan.</summary>
    public void AddAll(IReadOnlyList<(Token Token, ulong Hash)> hashes)
    {
        if (Current.Keys == 0)
        {
            Current.Retire();
            Current = new HashTree(HashTree.DepthFor(hashes.Count));
        }

        foreach (var (token, hash) in hashes)
            Current.Update(token, before: 0, hash);
    }

    /// <summary>
    /// Rebuilds a crowded tree one level deeper. Call it before a store: the scan does not see that store, so the new tree must
    /// receive the update.
    /// </summary>
    public void Grow(ReplicaRole role, List<ReplicaEffect> effects)
    {
        if (Current is { IsComplete: true, IsCrowded: true })
            Rebuild(role, effects, Current.Depth + 1);
    }

    /// <summary>Retires the current tree, which ends its exchanges. A primary then builds a new one.</summary>
    public void Rebuild(ReplicaRole role, List<ReplicaEffect> effects, int? depth = null)
    {
        Current.Retire();
        if (role == ReplicaRole.Fallback)
            return;
        Current = new HashTree(depth ?? Current.Depth, isComplete: false);
        effects.Add(new ReplicaEffect.RebuildTree(Current));
    }
}
