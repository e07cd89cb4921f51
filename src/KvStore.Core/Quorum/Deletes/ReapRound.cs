using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>
/// One round of reaping deleted keys. A primary proposes tombstones that are below its watermarks. Every other primary, old and
/// new during a move, replies with the keys that it has in the same state and below its own watermarks. The keys that all agree
/// on are removed everywhere. Every replica runs its own rounds, and concurrent rounds are safe.
/// <para>Owned by one driver; not thread-safe.</para>
/// <para>Invariants: (1) a key is removed only if every primary agreed to exactly this state; (2) each removal is conditional on
/// the replica still having that state (Replica.OnReap); (3) a round removes nothing unless every primary replies. The replica
/// enforces the second, and <c>ExpirySpec</c> and the protocol simulator check that no deleted value returns.</para>
/// <para>No grace period is needed: a replica that removed the key still rejects late copies of it, because its watermarks cover
/// them. Based on Riak's reaper and ScyllaDB's repair-based tombstone collection, with watermarks instead of clocks.</para>
/// </summary>
internal sealed class ReapRound
{
    private readonly RingEpoch _epoch;
    private readonly IReadOnlyList<NodeId> _others;
    private readonly Dictionary<BucketKey, ulong> _agreed;
    private readonly HashSet<NodeId> _answered = [];
    private bool _ended;

    /// <param name="epoch">The epoch of the ring that determines the primaries.</param>
    /// <param name="others">The other primaries of the partition, old and new.</param>
    /// <param name="candidates">The keys that the local replica can reap (Replica.CanReap), with their state hashes.</param>
    public ReapRound(RingEpoch epoch, IEnumerable<NodeId> others, IEnumerable<KeyHash> candidates)
    {
        _epoch = epoch;
        _others = [.. others];
        _agreed = candidates.ToDictionary(entry => entry.Key, entry => entry.Hash);
    }

    /// <summary>Starts the round by querying every other primary.</summary>
    public void Start(List<ReapEffect> effects)
    {
        if (_agreed.Count == 0)
        {
            End(effects);
            return;
        }

        foreach (var node in _others)
            effects.Add(new ReapEffect.Propose(node, _epoch, Agreed()));
        Decide(effects);
    }

    /// <summary>Handles a primary's reply: the keys that it has in the same state and can also reap.</summary>
    public void OnAgreed(NodeId from, IReadOnlyCollection<BucketKey> keys, List<ReapEffect> effects)
    {
        // One primary rejects every key, which ends the round. Another primary's reply would end it a second time.
        if (_ended)
            return;

        // The replies are counted, so one from any other node would stand in for a primary that has not replied.
        if (!_others.Contains(from))
            return;
        var isFirstReply = _answered.Add(from);
        if (!isFirstReply)
            return;

        // That primary has missed the delete, has a later write, or has not seen every write in the key's clock. In the last
        // case, it would accept a late copy of the deleted value as new once the tombstone is gone.
        var agreed = keys.ToHashSet();
        foreach (var key in _agreed.Keys.Where(key => !agreed.Contains(key)).ToArray())
            _agreed.Remove(key);
        Decide(effects);
    }

    private void Decide(List<ReapEffect> effects)
    {
        if (_agreed.Count == 0)
        {
            End(effects);
            return;
        }

        // C has missed the delete, and still has the value. If A and B removed the tombstone without its reply, only their
        // watermarks would contradict C. A replica discards those when it loses data, and the deleted value would then return.
        if (_answered.Count < _others.Count)
            return;
        ReapEverywhere(effects);
        End(effects);
    }

    /// <summary>
    /// Each removal names the agreed state. A client may write the key again after a primary has replied, and that write must
    /// stay.
    /// </summary>
    private void ReapEverywhere(List<ReapEffect> effects)
    {
        Invariant.Check(_answered.Count == _others.Count, "a key is reaped only after every primary has replied");
        effects.Add(new ReapEffect.Reap(Agreed()));
        foreach (var node in _others)
            effects.Add(new ReapEffect.Commit(node, _epoch, Agreed()));
    }

    private KeyHash[] Agreed() => [.. _agreed.OrderBy(entry => entry.Key).Select(entry => new KeyHash(entry.Key, entry.Value))];

    private void End(List<ReapEffect> effects)
    {
        Invariant.Check(!_ended, "a reap round ends once");
        _ended = true;
        effects.Add(new ReapEffect.End(_agreed.Count));
    }
}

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
