using KvStore.Core.AntiEntropy;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Deletes;

public sealed class ReapRoundSpec
{
    private static readonly BucketKey Other = SomeKey with { Key = Key.Of("other") };

    private readonly List<ReapEffect> _effects = [];

    [Fact]
    public void Only_keys_that_every_primary_confirms_are_reaped_everywhere()
    {
        var round = Started();
        round.OnAgreed(B, [SomeKey, Other], _effects);
        Assert.DoesNotContain(_effects, effect => effect is ReapEffect.Reap);
        round.OnAgreed(C, [SomeKey], _effects);
        Assert.Equal(SomeKey, Assert.Single(Assert.Single(_effects.OfType<ReapEffect.Reap>()).Keys).Key);
        Assert.Equal([B, C], _effects.OfType<ReapEffect.Commit>().Select(commit => commit.Node));
    }

    [Fact]
    public void A_primary_that_answers_twice_counts_once()
    {
        var round = Started();
        round.OnAgreed(B, [SomeKey], _effects);
        round.OnAgreed(B, [SomeKey], _effects);
        Assert.DoesNotContain(_effects, effect => effect is ReapEffect.Reap);
    }

    [Fact]
    public void Nothing_is_reaped_if_one_primary_does_not_answer()
    {
        var round = Started();
        round.OnAgreed(B, [SomeKey, Other], _effects);
        Assert.DoesNotContain(_effects, effect => effect is ReapEffect.Reap or ReapEffect.Commit or ReapEffect.End);
    }

    [Fact]
    public void The_reply_of_another_node_does_not_replace_that_of_a_primary()
    {
        var round = Started();

        round.OnAgreed(B, [SomeKey], _effects);
        round.OnAgreed(D, [SomeKey], _effects);

        Assert.DoesNotContain(_effects, effect => effect is ReapEffect.Reap);
    }

    private ReapRound Started()
    {
        var round = new ReapRound(RingEpoch.First, [B, C], [new KeyHash(SomeKey, 1), new KeyHash(Other, 2)]);
        round.Start(_effects);
        Assert.Equal([B, C], _effects.OfType<ReapEffect.Propose>().Select(ask => ask.Node));
        return round;
    }
}
