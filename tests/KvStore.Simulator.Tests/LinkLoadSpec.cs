using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Counts the traffic between nodes: every replica request uses a link, and the cost per request falls as the load rises.
/// </summary>
public sealed class LinkLoadSpec
{
    private const int Operations = 600;

    [Fact]
    [Trait("Run", "Release")]
    public void Remote_messages_per_operation_go_down_as_load_goes_up()
    {
        var distant = SimulationOptions.Draw(1, "calm");
        double[] each = [.. new[] { 1, 8, 64, 300 }.Select(atATime => MessagesPerOperation(atATime, distant).Messages)];
        Assert.True(each.Zip(each.Skip(1)).All(pair => pair.Second < pair.First), string.Join(", ", each));
        Assert.True(each[^1] < each[0] / 8, string.Join(", ", each));
    }

    /// <summary>
    /// A write goes to two other replicas, and two of three writes are first forwarded to their coordinator. A read queries one
    /// other replica. Each request has a reply, and gossip adds the rest. On a fast network no node is probed.
    /// </summary>
    [Fact]
    public void Every_replica_request_travels_over_a_link()
    {
        var items = MessagesPerOperation(atATime: 64, new SimulationOptions()).Items;
        Assert.InRange(items, 3.6, 4.5);
    }

    private static (double Messages, double Items) MessagesPerOperation(int atATime, SimulationOptions options)
    {
        using var world = new World(options);
        var cluster = new SimulatedCluster(world, 3);
        var messages = 0L;
        var items = 0L;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(3));
            // The first round elects the leaders.
            await RunClients(firstRequest: 1);
            var before = Total(cluster);
            await RunClients(firstRequest: 1 + Operations);
            var after = Total(cluster);
            messages = after.Messages - before.Messages;
            items = after.Items - before.Items;
        });
        return (messages / (double)Operations, items / (double)Operations);

        Task RunClients(int firstRequest) => Task.WhenAll(
            Enumerable.Range(0, atATime).Select(client => RunClient(cluster, client, firstRequest, Operations / atATime)));
    }

    private static (long Messages, long Items) Total(SimulatedCluster cluster) =>
        Enumerable.Range(0, cluster.Count).Select(cluster.Links).Aggregate(
            (Messages: 0L, Items: 0L), (sum, links) => (sum.Messages + links!.Messages, sum.Items + links.Items));

    private static async Task RunClient(SimulatedCluster cluster, int client, int firstRequest, int operations)
    {
        for (var i = 0; i < operations; i++)
        {
            var key = new BucketKey(BucketName.Default, Key.Of($"k{client}-{i % 10}"));
            var request = new RequestId((ulong)client, (ulong)(firstRequest + i));
            var budget = TimeSpan.FromSeconds(5);
            IWireMessage question = i % 2 == 0
                ? new ClientProtocol.Put(request, key, Encoding.UTF8.GetBytes($"v{i}"), budget)
                : new ClientProtocol.Get(request, key, budget);
            var answer = await cluster.Coordinator(i % cluster.Count)!.Ask<IWireMessage>(question, Timeout.InfiniteTimeSpan);
            Assert.True(answer is ClientProtocol.PutDone or ClientProtocol.GetDone, $"{answer}");
        }
    }
}
