using KvStore.Core.Changes;

namespace KvStore.Simulator.Tests.Feeds;

/// <summary>What the nodes drop from their lists after one minute, and what that means for a consumer.</summary>
public sealed class FeedRetentionSpec : FeedScript
{
    private const double Trimmed = 80;

    [Fact]
    public void A_consumer_whose_last_entry_was_trimmed_continues() => Run("siblings", async () =>
    {
        await Write("key", keys: 2);
        await Consumer.CatchUp();
        await Ask("DEL key0");
        await Wait(1);
        await Consumer.CatchUp();
        await Wait(Trimmed);
        await Crash(1);
        await Restart(1);
        await Write("later", keys: 2);

        await AssertEqual();
    });

    [Theory]
    [InlineData("siblings")]
    [InlineData("strong")]
    public void A_consumer_that_has_not_read_a_trimmed_delete_starts_again(string policy) => Run(policy, async () =>
    {
        await Write("key", keys: 2);
        await Consumer.CatchUp();
        await Ask("DEL key0");
        await Wait(Trimmed);

        await AssertEqual(snapshots: 2);
    });

    [Fact]
    public void A_snapshot_may_take_longer_than_the_changes_are_kept() => Run("siblings", async () =>
    {
        await Write("large", keys: 60, valueBytes: 100_000);
        var began = World.Now;
        for (var step = 0; !await Consumer.Step(); step++)
        {
            await Write($"during{step}-", keys: 3);
            await Ask($"DEL large{step}");
            await Wait(30);
        }

        Assert.True((World.Now - began).TotalSeconds > Trimmed, "the snapshot was too short");
        await AssertEqual();
    });

    [Fact]
    public void A_value_has_its_expiry_and_its_removal_is_reported() => Run("strong", async () =>
    {
        await Consumer.CatchUp();
        await Ask("SET brief value EX 5");
        await Wait(1);
        await Consumer.CatchUp();
        Assert.Equal((await Ask("PEXPIRETIME brief")).Text, $"{Consumer.Events[^1].ExpiresAt}");

        while (Consumer.Copy.Keys.Any())
        {
            await Wait(20);
            await Consumer.CatchUp();
        }

        Assert.Equal(FeedEventKind.Deleted, Consumer.Events[^1].Kind);
        Assert.Equal(1, Consumer.Resets);
    });
}
