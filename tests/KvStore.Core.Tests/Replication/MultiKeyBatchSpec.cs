using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Replication;

/// <summary>
/// Tests batches on two keys at one replica, whose disk responds when the test directs. Each batch moves 1 from one key to the
/// other.
/// </summary>
public sealed class MultiKeyBatchSpec
{
    private static readonly RingEpoch Epoch = new(1, 1);
    private static readonly ReplicaTime Now = new(TimeSpan.FromSeconds(1), 1_000_000);

    private readonly Replica _replica = new(
        Partition, ReplicaMeta.New with { Fence = Epoch }, stoppedCleanly: false, new HashTree(1), new ReplicaOptions());
    private readonly List<ReplicaEffect> _effects = [];
    private readonly Dictionary<BucketKey, SiblingSet> _disk = [];
    private long _calls;

    public MultiKeyBatchSpec()
    {
        _replica.Start(_effects);
        _replica.OnIncarnationBegun(FirstOf(A), 1_000_000, Now, _effects);
    }

    [Fact]
    public void After_every_batch_the_disk_has_only_complete_batches_whatever_comes_between_them()
    {
        var random = new Random(1);
        var expected = new int[5];
        for (var step = 0; step < 5000; step++)
        {
            var from = random.Next(5);
            var to = (from + random.Next(1, 5)) % 5;
            switch (random.Next(9))
            {
                case 0:
                    Move(from, to);
                    expected[from]--;
                    expected[to]++;
                    break;
                case 1:
                    _replica.OnMerge(new CallId(++_calls), Epoch, KeyOf(from), Stored(from).Set, null, Now, _effects);
                    break;
                case 2:
                    _replica.OnMergeMultiKey(
                        new CallId(++_calls), Epoch, [Stored(from), Stored(to)], null, new Replicated(Term.None, []), Now,
                        _effects);
                    break;
                case < 6:
                    Load();
                    break;
                default:
                    Store();
                    Assert.Equal(0, Enumerable.Range(0, 5).Sum(Number));
                    break;
            }
        }
        Settle();
        Assert.Equal(expected, Enumerable.Range(0, 5).Select(Number));
        Assert.Equal((0, _calls), (_replica.PendingCalls, _effects.OfType<ReplicaEffect.Stored>().Count()));
    }

    [Fact]
    public void A_batch_with_a_key_that_cannot_be_read_is_refused_and_those_behind_it_go_on()
    {
        Move(0, 1);
        Move(1, 2);
        _replica.OnLoaded(KeyOf(0), LoadResult.Unreadable, Now, _effects);
        Settle();
        _replica.OnIncarnationBegun(Incarnation.Of(A, 9, 9), 1000, Now, _effects);
        Settle();
        Assert.Equal(Refusal.Unreadable, Assert.Single(_effects.OfType<ReplicaEffect.Refused>()).Refusal);
        Assert.Equal([0, -1, 1], Enumerable.Range(0, 3).Select(Number));
    }

    [Fact]
    public void When_storage_is_lost_each_batch_is_refused_once()
    {
        Move(0, 1);
        Move(1, 0);
        Assert.True(Load() && Load());
        _replica.OnStorageLost(_replica.Meta, _effects);
        Assert.Equivalent(
            new[] { Refusal.OutcomeUnknown, Refusal.Busy }, _effects.OfType<ReplicaEffect.Refused>().Select(end => end.Refusal),
            strict: true);
        Assert.Equal(0, _replica.PendingCalls);
    }

    [Fact]
    public void A_tree_that_grows_is_notified_of_a_store_that_its_scan_does_not_see()
    {
        for (var key = 0; !_effects.Exists(effect => effect is ReplicaEffect.RebuildTree); key += 2)
        {
            _effects.Clear();
            Move(key, key + 1);
            Settle();
        }
        Assert.Equal(2, _replica.Tree.Keys);
    }

    [Fact]
    public void A_batch_of_an_older_epoch_changes_no_key()
    {
        _replica.OnFence(CallId.None, Epoch.Next(), ReplicaRole.Primary, _effects);

        Move(0, 1);
        Settle();

        Assert.Equal(Refusal.StaleEpoch, Assert.Single(_effects.OfType<ReplicaEffect.Refused>()).Refusal);
        Assert.Empty(_disk);
    }

    [Fact]
    public void A_merge_of_an_older_epoch_changes_no_key()
    {
        var first = new KeyState(KeyOf(0), Single(B, 1));
        var second = new KeyState(KeyOf(1), Single(B, 2));
        _replica.OnFence(CallId.None, Epoch.Next(), ReplicaRole.Primary, _effects);

        _replica.OnMergeMultiKey(new CallId(1), Epoch, [first, second], null, new Replicated(Term.None, []), Now, _effects);
        Settle();

        Assert.Equal(Refusal.StaleEpoch, Assert.Single(_effects.OfType<ReplicaEffect.Refused>()).Refusal);
        Assert.Empty(_disk);
    }

    private static BucketKey KeyOf(int key) => new(BucketName.Default, Key.Of($"k{key}"));

    private static int NumberOf(KeyContent content) => content.Exists ? BitConverter.ToInt32(content.Bytes.Span) : 0;

    private KeyState Stored(int key) => new(KeyOf(key), _disk.GetValueOrDefault(KeyOf(key), SiblingSet.Empty));

    private int Number(int key) => NumberOf(KeyContent.Of(Stored(key).Set, ConflictPolicy.Siblings, Now.WallMilliseconds));

    private void Move(int from, int to)
    {
        var call = new BatchCall(new RequestId(1, (ulong)++_calls), new Transfer(), TimeSpan.MaxValue) { KeyIndexes = [0, 1] };
        _replica.OnBatch(
            new CallId(_calls), Epoch, new CommandBatch([new(KeyOf(from)), new(KeyOf(to))], BucketDefinition.Default(3), [call]),
            Now, _effects);
    }

    private void Settle()
    {
        for (var goesOn = true; goesOn;) goesOn = Load() || Store();
    }

    /// <summary>Completes the latest read first, because reads can complete in any order.</summary>
    private bool Load()
    {
        if (_effects.FindLast(effect => effect is ReplicaEffect.Load) is not ReplicaEffect.Load load) return false;
        _effects.Remove(load);
        _replica.OnLoaded(load.Key, new LoadResult(_disk.GetValueOrDefault(load.Key, SiblingSet.Empty)), Now, _effects);
        return true;
    }

    private bool Store()
    {
        var next = _effects.FindIndex(effect => effect is ReplicaEffect.Store);
        if (next < 0) return false;
        ReplicaEffect.Store store;
        do
        {
            store = Assert.IsType<ReplicaEffect.Store>(_effects[next]);
            _effects.RemoveAt(next);
            _disk[store.Key] = store.Set;
        }
        while (store.HasMoreInBatch);
        _replica.OnStored(store.Ticket, Now, _effects);
        return true;
    }

    private sealed class Transfer : IKeyFunction
    {
        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, ReplicaTime time)
        {
            made[0] = new KeyContent(true, BitConverter.GetBytes(NumberOf(found[0]) - 1), 0);
            made[1] = new KeyContent(true, BitConverter.GetBytes(NumberOf(found[1]) + 1), 0);
            return new byte[1];
        }
    }
}
