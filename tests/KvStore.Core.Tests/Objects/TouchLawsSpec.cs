using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Objects;
using static KvStore.Core.Tests.Objects.ObjectOperations;
using static KvStore.Core.Tests.Objects.TestReplica;

namespace KvStore.Core.Tests.Objects;

/// <summary>Checks the laws of expiry changes that are concurrent with arbitrary writes and with each other.</summary>
public sealed class TouchLawsSpec
{
    private const long Far = 9_000_000;

    [Fact]
    public void Merging_is_commutative_associative_and_idempotent() => ForEachSeed(seed =>
    {
        var states = History(seed, new TestReplicaSet());
        var random = new Random(seed);
        for (var i = 0; i < 60; i++)
        {
            var three = random.GetItems(states.AsSpan(random.Next(states.Length - 8), 8), 3);
            var a = three[0];
            var b = three[1];
            var c = three[2];
            var both = SiblingSet.Sync(a, b);
            Assert.Equal(Encode(both), Encode(SiblingSet.Sync(b, a)));
            Assert.Equal(Encode(SiblingSet.Sync(both, c)), Encode(SiblingSet.Sync(a, SiblingSet.Sync(b, c))));
            Assert.Same(both, SiblingSet.Sync(both, a));
        }
    });

    [Fact]
    public void Paged_and_inline_replicas_converge_on_the_same_expiries() => ForEachSeed(seed =>
    {
        TestReplicaSet[] forms = [new(), new(TestReplicaSet.Paged)];
        foreach (var primaries in forms)
        {
            History(seed, primaries);
            primaries.Heal();
            Assert.All(primaries.All, primary => Assert.Equal(Encode(forms[0].All[0].Whole), Encode(primary.Whole)));
        }
    });

    [Fact]
    public void Touches_change_no_value() => ForEachSeed(seed => Assert.Equal(
        History(seed, new TestReplicaSet(), touches: false).Select(state => Show(state, expiries: false)),
        History(seed, new TestReplicaSet()).Select(state => Show(state, expiries: false))));

    [Fact]
    public void Readers_get_the_same_content_and_stamp_in_the_earlier_format() => ForEachSeed(seed =>
    {
        foreach (var state in History(seed, new TestReplicaSet()))
        {
            Assert.True(SiblingSetCodec.TryRead(Encode(Touches.Hide(state)), out var read));
            Assert.False(IsTouched(read));
            Assert.Equal((Show(state), ObjectView.StampOf(state)), (Show(read), ObjectView.StampOf(read)));
        }
    });

    [Fact]
    public void A_write_supersedes_the_value_that_it_read_before_a_touch() => Assert.All([Set("old"), IncrBy(1)], write =>
    {
        var (primaries, a, _) = new TestReplicaSet();
        var read = a.Run(write);
        a.Run(ExpireAt(Far));
        a.Put("new", read);
        Assert.Equal("new", Text(Assert.Single(SiblingView.Shown(a.State, ConflictPolicy.Siblings, primaries.Wall)).Value));
    });

    [Fact]
    public void A_touch_revives_no_expired_sibling()
    {
        var (primaries, a, b) = new TestReplicaSet();
        a.Run(Set("live"));
        a.Merge(b.Run(Set("expired"), ExpireAt(primaries.Wall)));
        a.Run(ExpireAt(Far));
        Assert.Equal(("live", Far), (primaries.Heal(), b.Content.ExpiresAt));
    }

    private static void ForEachSeed(Action<int> test) => Seeds.Run(1, 60, 2000, test);

    /// <summary>Returns the state after each step on a string, a counter or a hash.</summary>
    private static SiblingSet[] History(int seed, TestReplicaSet primaries, bool touches = true)
    {
        var random = new Random(seed);
        var states = new SiblingSet[40];
        var type = random.Next(3);
        for (var step = 0; step < states.Length; step++)
        {
            var at = primaries.All[random.Next(3)];
            var from = primaries.All[random.Next(3)];
            var field = $"f{random.Next(2)}";
            var kind = random.Next(12);
            var expiry = random.Next(4) * Far;
            var touch = type < 2 || random.Next(3) == 0 ? ExpireAt(expiry) : TouchField(field, expiry, now: random.Next(3));
            if (!touches) touch = _ => null;
            var write = type == 0 ? Set($"v{step}") : type == 1 ? IncrBy(step) : HSet(field, $"{step}");
            if (kind == 0 && type < 2) at.Put($"{step}");
            var expected = (kind < 7 ? at.Content : touch(at.Content) ?? at.Content).ExpiresAt;
            var sent = at.Run(kind switch
            {
                0 => [type < 2 ? touch : HDel(field)],
                1 => [Del],
                2 => [write, touch],
                < 7 => [write],
                _ => [touch, touch],
            });
            if (kind > 2 && type > 0) Assert.Equal(expected, at.Content.ExpiresAt);
            if (random.Next(3) == 0) from.Merge(sent);
            if (random.Next(3) == 0) at.Merge(from.State);
            states[step] = at.Whole;
        }
        return states;
    }

    private static string Show(SiblingSet state, bool expiries = true) => string.Join(' ', Enum.GetValues<ConflictPolicy>()
        .Select(policy => KeyContent.Of(state, policy, 0))
        .SelectMany(key => (key.Members?.From(0) ?? []).Append(new Member(default, key.Bytes) { ExpiresAt = key.ExpiresAt }))
        .Select(member => $"{Text(member.Name)}={Text(member.Value)}/{(expiries ? member.ExpiresAt : 0)}"));

    private static bool IsTouched(SiblingSet state) =>
        state.Siblings.ToArray().Any(sibling => sibling.TouchedAt != default) || state.Cells.All(ObjectType.Hash).Any(IsTouched);

    private static bool IsTouched(Cell? cell) => cell is not null && (cell.TouchedAt != default || IsTouched(cell.Earlier));
}
