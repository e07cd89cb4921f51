using Akka.Actor;
using KvStore.Client;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>A write that the .NET client or a listener sends again does not outlive a delete of its first attempt.</summary>
public sealed class ResentWritesSpec : ApplicationScript
{
    private static readonly BucketKey Written = SingleAttempts.KeyOf("k");

    /// <summary>A restarted primary has forgotten the id. The others remember it, unless they have restarted too.</summary>
    [Theory]
    [InlineData(1, WriteStatus.Done)]
    [InlineData(3, WriteStatus.Unknown)]
    public void A_deleted_write_is_not_applied_again_by_a_restarted_leader(int restarted, WriteStatus status) => Run(async app =>
    {
        var other = new SingleAttempts(World, Cluster);
        var primaries = await WarmUp(app);
        World.Network.CutOneWay(Nodes[primaries[0]], [app.Machine]);
        var write = app.Client.OverwriteAsync("k", "v");
        await World.Delay(Second / 10);
        var pause = app.Pause(3 * Second);
        Assert.Equal(["v"], (await other.Run(primaries[1], Written, "GETDEL")).Done());
        await World.Delay(Second / 10);

        foreach (var node in primaries[..restarted]) Cluster.Crash(node, CrashKind.Reset);
        Cluster.HealAll();
        await Task.WhenAll(primaries[..restarted].Select(node => Cluster.Start(node)));
        await Cluster.Connected();
        foreach (var node in primaries) (await other.Run(node, Written, "STRLEN")).Done();
        await pause;

        var result = await write;
        Assert.Empty((await other.Get(primaries[1], Written)).Done());
        Assert.Equal(status, result.Status);
    });

    [Fact]
    public void The_majority_does_not_apply_a_write_that_the_other_side_may_have_accepted() => Run(
        async app =>
        {
            var primaries = await WarmUp(app);
            Cluster.Split([primaries[0], Enumerable.Range(0, 4).Except(primaries).Single()]);
            await World.Delay(8 * Second);
            World.Network.CutOneWay(Nodes[primaries[0]], [app.Machine]);

            Assert.Equal(WriteStatus.Unknown, (await app.Client.OverwriteAsync("k", "v")).Status);
            Assert.Equal(["old"], (await new SingleAttempts(World, Cluster).Get(primaries[1], Written)).Done());
        },
        nodes: 4);

    [Fact]
    public void A_resent_write_is_applied_while_only_a_primary_is_down() => Run(
        async app =>
        {
            var primaries = await WarmUp(app);
            Cluster.Crash(primaries[0], CrashKind.Reset);
            await World.Delay(8 * Second);
            var resent = new ClientProtocol.Put(new RequestId(99, 1), Written, "v"u8.ToArray(), 5 * Second)
            {
                SinceFirstAttempt = Second,
            };

            var done = await Cluster.Coordinator(primaries[1])!.Ask<ClientProtocol.PutDone>(resent, Timeout.InfiniteTimeSpan);

            Assert.Equal(RequestResult.Done, done.Result);
        },
        nodes: 5);

    [Fact]
    public void A_side_without_the_majority_accepts_a_new_write_but_not_a_resent_one() => Run(
        async app =>
        {
            var primaries = await WarmUp(app);
            Cluster.Split([primaries[0], Enumerable.Range(0, 4).Except(primaries).Single()]);
            await World.Delay(8 * Second);
            var coordinator = Cluster.Coordinator(primaries[0])!;
            var put = new ClientProtocol.Put(new RequestId(99, 1), Written, "v"u8.ToArray(), 5 * Second);
            var resent = put with { SinceFirstAttempt = 6 * Second };

            var refused = await coordinator.Ask<ClientProtocol.PutDone>(resent, Timeout.InfiniteTimeSpan);
            Assert.Equal(RequestResult.NotDone, refused.Result);
            Assert.Equal(["old"], (await new SingleAttempts(World, Cluster).Get(primaries[0], Written)).Done());
            var accepted = await coordinator.Ask<ClientProtocol.PutDone>(put, Timeout.InfiniteTimeSpan);
            Assert.Equal(RequestResult.Done, accepted.Result);
        },
        nodes: 4);

    /// <summary>Elects the key's leader, opens the client's connections, and returns the key's primaries.</summary>
    private async Task<int[]> WarmUp(Application app)
    {
        // A node that has just started uses no fallbacks.
        await World.Delay(6 * Second);
        (await app.Client.OverwriteAsync("k", "old")).EnsureDone();
        for (var node = 0; node < Cluster.Count; node++) await app.Client.GetAsync("k");
        var ids = Enumerable.Range(0, Cluster.Count).Select(Cluster.Id).ToList();
        return [.. Cluster.Ring(0)!.PreferenceList(Written, 3).Primaries.Select(id => ids.IndexOf(id))];
    }
}
