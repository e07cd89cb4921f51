using KvStore.Simulator.Expectations;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Users;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Users;

/// <summary>Scripted faults with one client, whose replies only <see cref="UserChecker"/> judges.</summary>
public sealed class AcknowledgedWritesSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_node_that_awaits_its_hints_replaces_the_values_that_it_has_missed() =>
        Run(["", "", ""], UserSimulation.SlowHints, async (world, cluster, users) =>
        {
            const int Keys = 300;
            (IUserPort Port, Verb Verb, TimeSpan? Life)[] ways =
            [
                (users.Http, Verb.Delete, null), (users.Http, Verb.Set, null), (users.Http, Verb.Set, Second),
                (users.Redis, Verb.Delete, null), (users.Redis, Verb.Set, Second), (users.Redis, Verb.SetMany, null),
                (users.Dotnet, Verb.Delete, null), (users.Dotnet, Verb.Set, Second), (users.Text, Verb.Delete, null),
                (users.Text, Verb.Set, null), (users.Import, Verb.Import, Second),
            ];
            await new UserFaults(world, cluster, users).Restart(2, () => SetAll(users, node: 0, Keys, "old"));
            await world.Delay(2 * Second);
            for (var key = 0; key < Keys; key++)
            {
                var (port, verb, life) = ways[key % ways.Length];
                var request = new UserRequest(verb, $"k{key}") { Value = verb == Verb.Delete ? null : "new", TimeToLive = life };
                Assert.True((await users.Load.Send(port, node: 0, request)).IsAcknowledged);
            }
            Assert.True(await users.HintsAt(0) + await users.HintsAt(1) > 0, "The hints have arrived too soon.");
            await world.Delay(2 * Second);
        });

    /// <summary>Refusing the writes, keeping the nodes, or merging their data would all be right.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void Automatic_membership_keeps_the_writes_of_a_rack_that_was_cut_off() =>
        Run(["a", "b", "c", "d", "e", "e"], MembershipScenarios.Settings, async (world, cluster, users) =>
        {
            const int Keys = 50;
            await new Unattended(world, cluster).UntilSafe(members: 6);
            await SetAll(users, node: 0, Keys, "old");
            await new UserFaults(world, cluster, users).Split([4, 5], async () =>
            {
                await world.Delay(10 * Second);
                await SetAll(users, node: 4, Keys, "new");
                await world.Delay(4 * MembershipScenarios.RemoveAfter);
            });
        });

    private static async Task SetAll(UserWorkload users, int node, int keys, string value)
    {
        for (var key = 0; key < keys; key++)
            await users.Load.Send(users.Redis, node, new UserRequest(Verb.Set, $"k{key}") { Value = value });
    }

    private static void Run(string[] racks, string settings, Func<World, SimulatedCluster, UserWorkload, Task> script)
    {
        var violations = UserSimulation.Run(new SimulationOptions(), racks, settings, script).Violations;
        var kinds = violations.CountBy(violation => violation.Split(':')[0]).Select(kind => $"{kind.Value} x {kind.Key}");
        Assert.True(violations.Count == 0, $"{string.Join(", ", kinds)}\n{string.Join('\n', violations.Take(5))}");
    }
}
