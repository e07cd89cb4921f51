using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

public sealed class SimulationThreadSpec
{
    /// <summary>The test runner uses the pool too, so one of its threads can become free at any time.</summary>
    [Fact]
    public void A_pool_thread_that_becomes_free_during_a_step_takes_none_of_its_work()
    {
        using var world = new World(new SimulationOptions());
        using var other = new Barrier(2);
        ThreadPool.QueueUserWorkItem(_ =>
        {
            other.SignalAndWait();
            other.SignalAndWait();
        });
        other.SignalAndWait();

        world.Run(async () =>
        {
            var work = Enumerable.Range(0, 100_000).Select(_ => Task.Run(() => SimulationThread.IsCurrent)).ToList();
            other.SignalAndWait();
            await world.Delay(TimeSpan.Zero);
            Assert.DoesNotContain(false, await Task.WhenAll(work));
        });
    }
}
