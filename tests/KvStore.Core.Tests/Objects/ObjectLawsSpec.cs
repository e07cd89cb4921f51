using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Objects.ObjectOperations;
using static KvStore.Core.Tests.Objects.TestReplica;

namespace KvStore.Core.Tests.Objects;

/// <summary>
/// Checks the laws of the states that primaries reach through arbitrary commands and delayed, lost or duplicated messages.
/// </summary>
public sealed class ObjectLawsSpec
{
    [Fact]
    public void Merging_is_commutative_associative_and_idempotent() => ForEachSeed(fresh: 500, random =>
    {
        var states = History(random, new TestReplicaSet(int.MaxValue));
        for (var i = 0; i < 30; i++)
        {
            var a = Any(random, states);
            var b = Any(random, states);
            var c = Any(random, states);
            var both = SiblingSet.Sync(a, b);
            Assert.Equal(Encode(both), Encode(SiblingSet.Sync(b, a)));
            Assert.Equal(Encode(SiblingSet.Sync(both, c)), Encode(SiblingSet.Sync(a, SiblingSet.Sync(b, c))));
            Assert.True(both.Dominates(a) && both.Dominates(b));
            Assert.Same(both, SiblingSet.Sync(both, a));
        }
    });

    [Fact]
    public void Pages_changes_and_fetches_equal_a_merge_of_full_states() => ForEachSeed(fresh: 500, random =>
    {
        var primaries = new TestReplicaSet(Any(random, [TestReplicaSet.Paged, 300, 3000]));
        History(random, primaries);
        primaries.Heal();
    });

    [Fact]
    public void A_field_has_the_latest_value_that_no_write_or_removal_has_seen() => ForEachSeed(fresh: 500, random =>
    {
        var primaries = new TestReplicaSet(Any(random, [TestReplicaSet.Paged, 60, TestReplicaSet.Usual]));
        var heard = primaries.All.ToDictionary(primary => primary, _ => new HashSet<(string Field, int Value)>());
        var superseded = new HashSet<(string Field, int Value)>();
        for (var step = 0; step < 40; step++)
        {
            var at = Any(random, primaries.All);
            var from = Any(random, primaries.All);
            var field = $"f{random.Next(8)}";
            var kind = random.Next(12);
            if (random.Next(3) == 0)
            {
                at.Merge(from.State);
                heard[at].UnionWith(heard[from]);
            }
            at.Run(kind == 0 ? Del : kind < 4 ? HDel(field) : HSet(field, $"{step}"));
            superseded.UnionWith(heard[at].Where(write => kind == 0 || write.Field == field));
            if (kind >= 4) heard[at].Add((field, step));
        }
        var left = heard.Values.SelectMany(writes => writes).Except(superseded)
            .GroupBy(write => write.Field, write => write.Value);
        Assert.Equal(
            string.Join(' ', left.Select(field => $"{field.Key}={field.Max()}").Order(StringComparer.Ordinal)),
            primaries.Heal() ?? "");
    });

    [Fact]
    public void A_counter_is_the_sum_of_the_increments_that_no_delete_has_seen() => ForEachSeed(fresh: 500, random =>
    {
        var primaries = new TestReplicaSet();
        var heard = primaries.All.ToDictionary(primary => primary, _ => new HashSet<(int Step, int Amount)>());
        var deleted = new HashSet<(int Step, int Amount)>();
        for (var step = 0; step < 60; step++)
        {
            var at = Any(random, primaries.All);
            var from = Any(random, primaries.All);
            var amount = random.Next(-1000, 1000);
            var kind = random.Next(12);
            if (random.Next(3) == 0)
            {
                at.Merge(from.State);
                heard[at].UnionWith(heard[from]);
            }
            at.Run(kind switch
            {
                0 => [Del],
                1 => [Del, IncrBy(amount)],
                2 => [IncrBy(amount), ExpireAt(9_000_000 + step)],
                _ => [IncrBy(amount)],
            });
            if (kind == 3) at.Run(ExpireAt(8_000_000));
            if (kind <= 1) deleted.UnionWith(heard[at]);
            if (kind >= 1) heard[at].Add((step, amount));
        }
        Assert.Equal(
            $"{heard.Values.SelectMany(all => all).Except(deleted).Sum(increment => increment.Amount)}", primaries.Heal() ?? "0");
    });

    [Fact]
    public void A_list_keeps_its_order_wherever_elements_are_put() => ForEachSeed(fresh: 500, random =>
    {
        var list = Members.Empty(ObjectType.List);
        var model = new List<string>();
        var index = 0;
        for (var step = 0; step < 500; step++)
        {
            index = Math.Min(model.Count, random.Next(20) == 0 ? random.Next(model.Count + 1) : index + random.Next(2));
            if (index < model.Count && random.Next(4) == 0)
            {
                list = list.Without(list.At(index).Name);
                model.RemoveAt(index);
            }
            list = list.Insert(index, Bytes($"{step}"), Any(random, [0UL, ulong.MaxValue, (ulong)random.NextInt64()]));
            model.Insert(index, $"{step}");
        }
        Assert.Equal(model, list.From(0).Select(member => Text(member.Value)));
        Assert.Equal(model, list.From(list.Count - 1, backwards: true).Select(member => Text(member.Value)).Reverse());
        Assert.Equal(index, list.RankOf(list.At(index).Name.Span));
    });

    [Fact]
    public void Damaged_bytes_are_refused_or_decode_to_a_state_that_can_be_encoded_again() => ForEachSeed(fresh: 30, random =>
    {
        var primary = new TestReplicaSet(Any(random, [TestReplicaSet.Paged, TestReplicaSet.Usual])).All[0];
        for (var i = 0; i < 60; i++)
        {
            var bytes = Encode(primary.Run(AnyCommand(random, Any(random, ObjectTypes.WithCells))));
            Assert.False(SiblingSetCodec.TryRead(bytes.AsMemory(0, random.Next(bytes.Length)), out _));
            bytes[random.Next(Math.Min(bytes.Length, 300))] = (byte)random.Next(256);
            if (SiblingSetCodec.TryRead(bytes, out var read))
                Assert.True(SiblingSetCodec.TryRead(Encode(read), out _) && SiblingSetCodec.TryRead(EncodeAnew(read), out _));
        }
    });

    private static void ForEachSeed(int fresh, Action<Random> test) => Seeds.Run(1, 30, fresh, seed => test(new Random(seed)));

    /// <summary>Returns all states that were sent. Each merge is compared with the merge of the full states.</summary>
    private static List<SiblingSet> History(Random random, TestReplicaSet primaries)
    {
        var sent = new List<(TestReplica By, SiblingSet Message, SiblingSet Whole)>();
        var usual = Any(random, ObjectTypes.WithCells);
        for (var step = 0; step < 50; step++)
        {
            var at = step > 0 && random.Next(3) > 0 ? sent[^1].By : Any(random, primaries.All);
            sent.Add((at, at.Run(AnyCommand(random, usual), AnyCommand(random, usual)), at.Whole));
            at.AssertTidy();
            foreach (var to in primaries.All.Where(_ => random.Next(3) > 0))
            {
                var (by, message, whole) = random.Next(4) > 0 ? sent[^1] : Any(random, sent);
                var before = to.Whole;
                to.Merge(message);
                var hasAsked = message.Cells.IsLarge && to.Effects.Exists(effect => effect is ReplicaEffect.Fetch);
                Assert.Equal(Encode(SiblingSet.Sync(before, hasAsked ? by.Whole : whole)), Encode(to.Whole));
            }
        }
        return [.. sent.Select(one => one.Whole)];
    }

    private static Func<KeyContent, KeyContent?> AnyCommand(Random random, ObjectType usual) => random.Next(80) switch
    {
        0 => Del,
        1 => Set("7"),
        < 10 => IncrBy(random.Next(-5, 5)),
        10 => ExpireAt(9_000_000),
        var kind => On(kind == 11 ? Any(random, ObjectTypes.WithCells) : usual, members =>
        {
            for (var left = random.Next(1, 20); left > 0; left--)
                members = kind < 35 && members.Count > 0
                    ? members.Without(members.At(random.NextInt64(members.Count)).Name)
                    : WithAny(random, members);
            return members;
        }),
    };

    /// <summary>Names with a common prefix produce long bounds, and therefore deep trees with few cells.</summary>
    private static Members WithAny(Random random, Members members)
    {
        var name = Bytes(random.Next(50) == 0 ? "" : new string('n', Any(random, [0, 0, 600])) + random.Next(100));
        return members.Type switch
        {
            ObjectType.List => members.Insert(random.NextInt64(members.Count + 1), name, (ulong)random.NextInt64()),
            ObjectType.Array => members.With(Bytes($"{random.Next(100):D8}"), name),
            ObjectType.SortedSet =>
                members.With(name, Score.Write(Any(random, [0, -0.0, double.NegativeInfinity, random.Next(-9, 9) / 4.0]))),
            ObjectType.Hash when random.Next(2) == 0 =>
                members.With(new Member(name, Bytes($"{random.Next()}")) { ExpiresAt = 9_000_000 + random.Next(20) }),
            _ => members.With(name, members.Type == ObjectType.Set ? [] : Bytes($"{random.Next()}")),
        };
    }

    private static T Any<T>(Random random, IReadOnlyList<T> of) => of[random.Next(of.Count)];
}
