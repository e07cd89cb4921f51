using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Node.Maintenance;

namespace KvStore.Node.Tests.Maintenance;

public sealed class PartitionShardingSpec : ActorSpec
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;

    public PartitionShardingSpec()
        : base(ConfigurationFactory.ParseString(
            """
            akka {
              loglevel = ERROR
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              cluster {
                downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster"
                sharding { state-store-mode = ddata, retry-interval = 200ms, shard-region-query-timeout = 20s }
              }
            }
            """))
    {
    }

    [Fact]
    public async Task Only_woken_timers_exist_and_each_schedules_the_tasks_of_its_partition()
    {
        Cluster.Get(Sys).Join(Cluster.Get(Sys).SelfAddress);
        var node = new NodeId(1, 1);
        var orders = new MaintenanceTasks(p => TestActor.Tell($"handoff {p.Value}"), _ => { }, _ => { });
        var allocation = new PartitionAllocation(_ => [node], _ => true, _ => node);
        var region = await PartitionSharding.Start(Sys, partitions: 8, orders, TimeSpan.FromMilliseconds(200), allocation);

        PartitionSharding.WakeTimers(region, [new PartitionId(3), new PartitionId(5)]);

        // Each timer fires repeatedly, so one may fire twice before the other starts.
        var ordered = new HashSet<string>();
        FishForMessage<string>(order => ordered.Add(order) && ordered.SetEquals(["handoff 3", "handoff 5"]), Soon);
        region.Tell(GetShardRegionState.Instance);
        var state = FishForMessage<CurrentShardRegionState>(_ => true, Soon);
        Assert.Equal(["3", "5"], state.Shards.Select(s => s.ShardId).Order());
    }
}
