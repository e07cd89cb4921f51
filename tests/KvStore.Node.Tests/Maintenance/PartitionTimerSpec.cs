using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Maintenance;

namespace KvStore.Node.Tests.Maintenance;

public sealed class PartitionTimerSpec : ActorSpec
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;

    [Fact]
    public void A_partition_timer_schedules_a_handoff_an_exchange_and_a_reap_round_in_sequence()
    {
        var told = TestActor;
        var orders = new MaintenanceTasks(
            p => told.Tell($"handoff {p.Value}"), p => told.Tell($"exchange {p.Value}"), p => told.Tell($"reap {p.Value}"));

        Sys.ActorOf(PartitionTimer.Props(new PartitionId(3), 4, orders, TimeSpan.FromMilliseconds(10)));

        for (var round = 0; round < 3; round++)
        {
            ExpectMsg("handoff 3", Soon);
            ExpectMsg("exchange 3", Soon);
            ExpectMsg("reap 3", Soon);
        }
    }

    [Fact]
    public void Timers_that_start_together_spread_their_tasks_over_the_interval()
    {
        var minute = TimeSpan.FromSeconds(60);

        Assert.Equal([15, 30, 45, 60],
            Enumerable.Range(0, 4).Select(p => PartitionTimer.InitialDelay(new PartitionId(p), 4, minute).TotalSeconds));
    }
}
