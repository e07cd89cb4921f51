using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Restoring;
using KvStore.Core.Tests.Objects;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Restoring;

/// <summary>Tests restoring objects and counters from the copies of real replicas into other replicas.</summary>
public sealed class RestoredObjectsSpec
{
    private const long Far = 9_000_000;

    private readonly TestReplicaSet _saved = new(), _cluster = new();

    private TestReplica Leader => _cluster.All[0];

    [Theory]
    [InlineData(TestReplicaSet.Usual)]
    [InlineData(TestReplicaSet.Paged)]
    [InlineData(100)]
    public void Merged_copies_equal_the_result_of_anti_entropy(int smallBytes)
    {
        Seeds.Run(0, 100, fresh: 1_000, seed =>
        {
            var random = new Random(seed);
            var saved = new TestReplicaSet(smallBytes);
            var leader = new TestReplicaSet().All[0];
            for (var step = 0; step < 20; step++)
            {
                var two = random.GetItems(saved.All, 2);
                var fields = Fields(random.Next(8), 1 + random.Next(4));
                if (random.Next(3) == 0) two[0].Merge(two[1].State);
                Func<KeyContent, KeyContent?>[] orders =
                    [HSet(fields, $"{step}"), HDel(fields), ExpireAt(Far), Del, IncrBy(step), RPush($"{step}", (ulong)step)];
                two[0].Run(orders[random.Next(2 + seed % 5)]);
            }
            foreach (var part in PartsOf(saved)) Write(leader, part);
            Assert.Equal((seed, saved.Heal(), saved.All[0].Content.ExpiresAt), (seed, leader.Shown, leader.Content.ExpiresAt));
        });
    }

    [Fact]
    public void Cells_that_the_primaries_have_reaped_do_not_come_back_from_a_fallback()
    {
        var (saved, a, b) = _saved;
        saved.Fallback.Merge(a.Run(HSet("old", "1")));
        a.Run(Del);
        saved.Heal();
        foreach (var primary in saved.All) primary.Reap();
        Assert.True(b.State.IsEmpty);
        Assert.Empty(PartsOf(saved));
        b.Run(HSet("new", "2"));
        Write(Leader, Assert.Single(PartsOf(saved)));
        Assert.Equal("new=2", Leader.Shown);
    }

    [Fact]
    public void Fields_keep_their_expiries_and_expired_ones_are_left_out()
    {
        _saved.All[0].Run(HSet(["a", "b"], "1"), HExpireAt(Far, "a"), HExpireAt(Far + 1, "b"));
        _saved.Wall = Far;
        var part = Assert.Single(PartsOf(_saved));
        Write(Leader, part);
        Assert.Equal(("b=1", Far + 1), (Leader.Shown, Leader.Content.Members!.EndsAt));
        Assert.Null(new RestoreBatch([part], false).ProblemIn(BucketDefinition.Default(3), 500));
        _saved.Wall++;
        Assert.Empty(PartsOf(_saved));
    }

    [Fact]
    public void A_part_reads_only_its_own_pages()
    {
        var parts = LongList();
        _saved.All[0].PagesRead.Clear();
        Assert.InRange(PartsOf(_saved).First().Part!.Members.Bytes, RestoredPart.UsualBytes / 2, RestoredPart.UsualBytes);
        Assert.InRange(_saved.All[0].PagesRead.Count, 1, _saved.All[0].Pages.Count / (parts.Length - 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_list_is_complete_and_in_order_however_often_and_wherever_its_parts_are_written(bool replaces)
    {
        var parts = LongList();
        foreach (var part in parts[..2]) Write(_cluster.All[1], part, replaces);
        foreach (var part in parts[..2]) Write(Leader, part, replaces);
        foreach (var part in parts.SelectMany(part => new[] { part, part, parts[0] }))
            Assert.Equal(RestoreOutcome.Restored, Write(Leader, part, replaces, run: 2));
        Assert.Equal((_saved.All[0].Shown, Far), (_cluster.Heal(), Leader.Content.ExpiresAt));
    }

    [Fact]
    public void A_client_write_makes_a_restore_keep_an_object_only_once_the_object_is_complete()
    {
        var parts = LongList();
        Write(Leader, parts[0]);
        Leader.Run(RPush("meanwhile", 1));
        Assert.All(parts, part => Assert.Equal(RestoreOutcome.Restored, Write(Leader, part, run: 2)));
        Assert.Equal(_saved.All[0].Content.Members!.Count + 1, Leader.Content.Members!.Count);
        Leader.Run(RPush("afterwards", 2));
        Assert.Equal(RestoreOutcome.Kept, Write(Leader, parts[0], run: 3));
        Assert.Equal(RestoreOutcome.Replaced, Array.ConvertAll(parts, part => Write(Leader, part, replaces: true, run: 4))[0]);
        Assert.Equal(_saved.All[0].Shown, Leader.Shown);
    }

    [Fact]
    public void An_object_that_was_begun_from_another_backup_is_finished()
    {
        Write(Leader, LongList()[0]);
        _saved.All[0].Run(RPush("newer", 1));
        Assert.All(PartsOf(_saved), part => Assert.Equal(RestoreOutcome.Restored, Write(Leader, part, run: 2)));
        Assert.Equal(_saved.All[0].Shown, Leader.Shown);
    }

    [Fact]
    public void A_later_part_leaves_a_key_that_has_got_another_type()
    {
        Leader.Put("own");
        Assert.Equal((RestoreOutcome.Kept, "own"), (Write(Leader, LongList()[1], replaces: true), Leader.Shown));
    }

    [Fact]
    public void A_member_must_fit_the_limit_and_a_strong_bucket_takes_parts_too()
    {
        var part = LongList()[0];
        var bucket = BucketDefinition.Default(3);
        Assert.Null(new RestoreBatch([part], false).ProblemIn(bucket, 500));
        Assert.NotNull(new RestoreBatch([part], false).ProblemIn(bucket, 499));
        Assert.Null(new RestoreBatch([part with { Version = 1 }], false)
            .ProblemIn(bucket with { Policy = BucketPolicy.Strong }, int.MaxValue));
    }

    [Theory]
    [InlineData(TestReplicaSet.Usual)]
    [InlineData(TestReplicaSet.Paged)]
    public void The_results_of_committed_parts_are_merged_into_a_copy_in_causal_order(int smallBytes)
    {
        var saved = new TestReplicaSet(smallBytes);
        var author = saved.All[0];
        var behind = saved.All[1];
        author.Run(HSet(["a", "b"], "1"));
        saved.Heal();
        var first = Prepared(author.Run(HDel(["a"])));
        var second = Prepared(author.Run(HSet("c", "2")));
        var copy = new PartitionCopy(behind.Holder, behind.Replica.Meta, new(0UL))
        {
            Pages = behind,
            ReadCells = (key, cells, type) => cells.On(behind, key).All(type),
        };
        var (name, state) =
            Assert.Single(CommittedResults.MergeInto(
                copy, [(Nodes.SomeKey.Key, behind.State)], [second, first], _ => true, stateOf: _ => behind.State));
        var merge = new CopyMerge(BucketDefinition.Default(3), Nodes.Settled(), [copy], saved.Wall);
        Write(Leader, Assert.Single(merge.Merge(name, [state])));
        Assert.Equal(author.Shown, Leader.Shown);

        static PreparedPart Prepared(SiblingSet result)
        {
            var dot = result.Context.Entries[0];
            var step = new TransactionStep(StepKind.Prepare, default(TransactionName));
            return PreparedPart.Of(Sibling.OfValue(dot, PreparedPart.Encode(step, dot.Counter, [new(Nodes.SomeKey, result)])))!;
        }
    }

    private RestoredKey[] LongList()
    {
        _saved.All[0].Run(
            [
                .. Enumerable.Range(0, 900).Select(number => RPush($"{number % 7}".PadRight(500, '.'), (ulong)number)),
                ExpireAt(Far),
            ]);
        RestoredKey[] parts = [.. PartsOf(_saved)];
        Assert.Equal(4, parts.Length);
        return parts;
    }

    private static IEnumerable<RestoredKey> PartsOf(TestReplicaSet saved)
    {
        TestReplica[] all = [saved.Fallback, .. saved.All];
        var copies = Array.ConvertAll(
            all,
            primary =>
                new PartitionCopy(primary.Holder, primary.Replica.Meta, new(primary.Replica.Seen.Own.Counter))
                {
                    ReadCells = (key, cells, type) => cells.On(primary, key).All(type),
                });
        return new CopyMerge(BucketDefinition.Default(3), Nodes.Settled(), copies, saved.Wall)
            .Merge(Nodes.SomeKey.Key, [.. all.Select(primary => primary.State)]);
    }

    private static RestoreOutcome Write(TestReplica leader, RestoredKey key, bool replaces = false, uint run = 1)
    {
        var made = new KeyContent?[1];
        var outcome = RestoreOutcome.Gone;
        leader.Run(found =>
        {
            outcome = (RestoreOutcome)new RestoreBatch([key], replaces) { RunId = run }.Run([found], made, leader.Now).Span[0];
            return made[0];
        });
        return outcome;
    }
}
