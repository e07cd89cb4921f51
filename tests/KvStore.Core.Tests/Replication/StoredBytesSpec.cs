using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Replication.ReplicaInTerm;

namespace KvStore.Core.Tests.Replication;

public sealed class StoredBytesSpec
{
    private readonly ReplicaInTerm _node = new();

    [Fact]
    public void A_successor_is_stored_as_it_came_and_updates_the_tree_the_requests_and_the_replies()
    {
        var first = Single(B, 1);
        var request = new RequestId(1, 1);
        var replica = _node.Replica;
        Store(first);
        var next = first.Update(first.Context, Value(B, 2).With(request, default, 0));
        var buffer = new byte[SiblingSetCodec.MaxSize(next)];
        ReadOnlyMemory<byte> sent = buffer.AsMemory(0, SiblingSetCodec.Write(buffer, next));
        Assert.True(SiblingSetCodec.TryRead(sent, out var arrived));
        var from = new Replicated(First, [new CachedReply(request, new byte[1])]);
        _node.Step(call => replica.OnMerge(call, Epoch, KeyOf(0), arrived, null, _node.Now, _node.Effects, from));
        _node.CompleteStores();

        var store = _node.Of<ReplicaEffect.Store>()[^1];
        Assert.True(store.Set.Encoded.Bytes.Span == sent.Span, "the same memory");
        Assert.Same(first, store.Before);
        Assert.Equal(HashTree.MarkOf(new KeyHash(KeyOf(0), next.Hash)), replica.Tree.Root);
        Assert.Equal(Dot(B, 2), replica.DotOf(request, next));
        Assert.Single(replica.CachedReplies.FindAll([request]));
    }

    [Fact]
    public void A_late_copy_of_the_first_write_does_not_bring_back_a_reaped_key()
    {
        var created = Single(B, 1);
        var deleted = created.Update(created.Context, Sibling.Tombstone(Dot(B, 2)));
        Store(created);
        Store(deleted);
        _node.Replica.OnExchangeCompleted(B, new SeenClaim(deleted.Context, VersionVector.Empty), [B, C], _node.Effects);
        _node.Step(call => _node.Replica.OnReap(call, Epoch, KeyOf(0), deleted.Hash, _node.Now, _node.Effects));
        _node.CompleteStores();
        Store(created);
        Assert.Equal([created, deleted, SiblingSet.Empty], _node.Of<ReplicaEffect.Store>().Select(store => store.Set));
    }

    [Fact]
    public void Only_a_complete_primary_replies_with_the_bytes_of_an_idle_key()
    {
        _node.Merge(0, Single(B, 1));
        Assert.False(_node.Replica.CanReplyWithBytes(Epoch, KeyOf(0)));
        _node.CompleteStores();
        Assert.True(_node.Replica.CanReplyWithBytes(Epoch, KeyOf(0)));
        Assert.False(_node.Replica.CanReplyWithBytes(Epoch.Next(), KeyOf(0)));
        _node.Replica.OnDamageFound(KeyOf(1), _node.Effects);
        Assert.False(_node.Replica.CanReplyWithBytes(Epoch, KeyOf(0)));
    }

    [Fact]
    public void A_replica_that_a_recovery_declared_complete_does_not_vouch_for_a_damaged_key()
    {
        var replica = _node.Replica;
        var recovered = new RingEpoch(2, 2);
        replica.OnDamageFound(KeyOf(0), _node.Effects);
        replica.OnFence(CallId.None, recovered, ReplicaRole.Primary, _node.Effects, isOnlyPrimary: true);
        var unread = new Replicated(First, []) { ReadClocks = [VersionVector.Empty] };
        Assert.Equal((Refusal.ConditionFailed, Refusal.None), (Merge(0), Merge(1)));

        Refusal Merge(int key) => _node.RefusalOf(_node.Step(
            call => replica.OnMerge(call, recovered, KeyOf(key), Single(B, 1), null, _node.Now, _node.Effects, unread)));
    }

    [Fact]
    public void A_reused_call_inherits_neither_a_condition_nor_a_hint()
    {
        var unread = new Replicated(First, []) { ReadClocks = [VersionVector.Empty] };
        _node.Step(call => _node.Replica.OnMerge(call, Epoch, KeyOf(0), Single(B, 1), D, _node.Now, _node.Effects, unread));
        _node.CompleteStores();
        _node.Step(call => _node.Replica.OnMerge(call, Epoch, KeyOf(0), Single(C, 1), null, _node.Now, _node.Effects));
        Assert.Equal([1, 0], _node.Of<ReplicaEffect.Store>().Select(store => store.FallbackFor.Count));
    }

    [Fact]
    public void Cached_keys_have_the_same_effects_as_loaded_ones() => Seeds.Run(0, 30, 3000, seed =>
        Assert.Equal(EffectsOf(seed, isCached: false), EffectsOf(seed, isCached: true)));

    /// <summary>Runs random writes, merges and verdicts, including late verdicts whose queues serve other keys by then.</summary>
    private static List<string> EffectsOf(int seed, bool isCached)
    {
        var random = new Random(seed);
        var node = new ReplicaInTerm(isCached: isCached);
        for (var step = 1UL; step <= 60; step++)
        {
            var kind = random.Next(6);
            var key = random.Next(6);
            var proposed = node.Of<ReplicaEffect.Minted>().FindAll(minted => minted.Proposal is not null);
            var verdict = key == 0 ? ProposalVerdict.Rejected : ProposalVerdict.Accepted;
            if (kind == 0) node.Put(key, First, new RequestId(1, step));
            else if (kind == 1) node.Merge(key, Single(B, step));
            else if (kind == 2 || proposed.Count == 0) node.CompleteStores();
            else node.Decide(proposed[random.Next(proposed.Count)].Call, verdict);
        }
        return [.. node.Effects.Where(effect => effect is not ReplicaEffect.Load).Select(effect => effect.ToString())];
    }

    private void Store(SiblingSet state)
    {
        _node.Merge(0, state);
        _node.CompleteStores();
    }
}
