using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Tests.Leaders;

/// <summary>
/// Submits calls on random subsets of keys, listed in any order, while batches complete in any order and some calls time out.
/// </summary>
public sealed class LeaderQueuesSpec
{
    [Fact]
    public void Each_call_ends_once_in_its_order_at_every_key_and_no_key_is_in_two_batches()
    {
        Seeds.Run(1, 500, fresh: 5_000, seed =>
            Assert.True(Run(seed) == 0, "calls wait for ever"));
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("HoldsItsFirstKey")]
    public void Calls_that_each_hold_one_key_and_wait_for_another_are_found(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 20), seed => Run(seed, checksOrder: false) > 0);
    }

    /// <summary>Returns the number of calls that never complete.</summary>
    private static int Run(int seed, bool checksOrder = true)
    {
        var random = new Random(seed);
        var queues = new LeaderQueues();
        var effects = new List<LeaderEffect>();
        BucketKey[] keys =
            [.. Enumerable.Range(0, random.Next(2, 40)).Select(key => new BucketKey(BucketName.Default, Key.Of($"k{key}")))];
        var open = new Dictionary<BatchCall, BucketKey[]>();
        var batches = new List<CommandBatch>();
        var last = new Dictionary<BucketKey, ulong>();
        for (var step = 1UL; step <= 100 || batches.Count > 0 || queues.HasReady; step++)
        {
            var now = TimeSpan.FromSeconds(step);
            if (step <= 100 && random.Next(3) > 0)
            {
                random.Shuffle(keys);
                var call = new BatchCall(
                    new RequestId(1, step), NoFunction.Instance,
                    random.Next(5) == 0 ? now + TimeSpan.FromSeconds(3) : TimeSpan.MaxValue);
                queues.Add(
                    open[call] = keys[..Math.Min(keys.Length, random.Next(1, random.Next(8) == 0 ? 20 : 4))],
                    BucketDefinition.Default(3), call);
            }
            else if (batches.Count > 0)
            {
                var ended = batches[random.Next(batches.Count)];
                batches.Remove(ended);
                queues.End(ended, now + TimeSpan.FromSeconds(2));
            }
            queues.EvictIdle(generation: 1, now);
            if (random.Next(3) == 0) queues.RefuseLate(now, effects);
            while (random.Next(4) > 0 && queues.Next(generation: 1, now, effects) is { } batch)
            {
                batches.Add(batch);
                Assert.Distinct(batches.SelectMany(each => each.Keys, (_, key) => key.Name));
                foreach (var call in batch.Calls)
                {
                    Assert.True(open.Remove(call, out var named));
                    Assert.Equal(named, call.KeyIndexes.Select(place => batch.Keys[place].Name));
                    Assert.True(
                        !checksOrder || named.All(key => last.GetValueOrDefault(key) < call.Request.Sequence),
                        $"seed {seed}");
                    foreach (var key in named) last[key] = call.Request.Sequence;
                }
            }
        }
        Assert.All(effects.Cast<LeaderEffect.Refuse>(), late => Assert.True(open.Remove(late.Call)));
        queues.EvictIdle(generation: 2, TimeSpan.MaxValue);
        Assert.True(open.Count > 0 || queues.Count == 0, $"seed {seed}: keys that nobody wants are remembered");
        return open.Count;
    }
}
