using System.Globalization;
using KvStore.Simulator.Expectations;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Users;

/// <summary>
/// Nodes with default settings return one by one to a large backlog of hints, while clients write and delete through every port.
/// Only <see cref="UserChecker"/> judges the replies.
/// </summary>
[Trait("Part", "faults")]
public sealed class HintBacklogSpec(ITestOutputHelper output)
{
    private const int Backlog = 20_000;

    /// <summary>A node holds copies of three times as many keys, and gets one hint for each that it misses.</summary>
    private const int KeysPerNode = 7_200;

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public async Task Restarts_and_kills_undo_no_acknowledged_write_or_delete(int size, bool isKilled)
    {
        var offset = TestPorts.OffsetOf(nameof(HintBacklogSpec));
        await using var cluster = new RealCluster(size, offset);
        var started = await cluster.Kv("up", "--nodes", $"{size}", "--port-offset", $"{offset}", "--detach", "--json");
        var nodes = AnnouncedNode.AllIn(started.EnsureSuccess("kv up"));
        await UntilConnected(nodes);
        await using var users = new RealUsers(cluster, nodes, KeysPerNode * size);

        // The skew allows for the rounding and slewing of the one wall clock.
        var faults = new FaultLog(size) { ClockSkew = TimeSpan.FromMilliseconds(50) };
        for (var node = 0; node < size; node++)
        {
            var fault = faults.Down(users.Now, node);
            await (isKilled ? cluster.Kill(node + 1) : cluster.Stop(node + 1));
            var hints = await BuildBacklog(users, nodes, node);
            await cluster.Up();
            fault.Ended = users.Now;
            await UntilConnected(nodes);
            faults.Reconnected(users.Now);
            await Task.WhenAll(users.UntilEveryPortHasWritten(), Heal(users, nodes, faults));
            output.WriteLine(
                $"node {node + 1} {(isKilled ? "killed" : "stopped")} at {fault.Began.TotalSeconds:0} s, "
                + $"back at {fault.Ended.TotalSeconds:0} s to {hints} hints, healed at {users.Now.TotalSeconds:0} s");
        }
        await users.Stop();
        await Heal(users, nodes, faults);
        await users.ReadEverything();

        var calls = users.Load.Calls;
        foreach (var port in calls.GroupBy(call => call.Port))
            output.WriteLine($"{port.Key}: {string.Join(", ", port.CountBy(call => call.Reply.Status))}");
        var violations = UserChecker.Check(calls, faults);
        Assert.True(violations.Count == 0, $"{violations.Count} keys:\n{string.Join('\n', violations.Take(20))}");
    }

    /// <summary>Writes until the other nodes report the backlog, and returns its size.</summary>
    private static async Task<long> BuildBacklog(RealUsers users, AnnouncedNode[] nodes, int down)
    {
        int[] running = [.. Enumerable.Range(0, nodes.Length).Where(node => node != down)];
        var hints = 0L;
        await Waiting.Until(
            async () =>
            {
                await users.Sweep(through: running);
                hints = (await Task.WhenAll(running.Select(node => WaitingHints(nodes[node])))).Sum();
                return hints >= Backlog;
            },
            $"the nodes hold {Backlog} hints");
        return hints;
    }

    private static async Task<long> WaitingHints(AnnouncedNode node)
    {
        var metrics = await NodeMetrics.Current(node.Http.Port);
        var line = metrics.Split('\n').Single(line => line.StartsWith("kv_hints_waiting", StringComparison.Ordinal));
        return long.Parse(line.Split('}')[^1].Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static async Task Heal(RealUsers users, AnnouncedNode[] nodes, FaultLog faults)
    {
        var began = users.Now;
        await Waiting.UntilHintsAreDelivered(nodes.Select(node => node.Api));
        faults.Healed(began, users.Now);
    }

    private static async Task UntilConnected(AnnouncedNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await Waiting.Until(
                async () => (await node.Api.Get("status")).GetProperty("members").EnumerateArray()
                    .Count(member => member.GetProperty("reachable").GetBoolean()) == nodes.Length,
                "a node reaches all others");
        }
    }
}
