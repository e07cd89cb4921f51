using Akka.Coordination;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>By default a lease lasts 20 s and a lock 15 s. A holder gives up after 90% of that without a renewal.</summary>
public sealed class LeaseTimesSpec : ApplicationScript
{
    [Fact]
    public void A_lease_and_a_lock_stay_with_their_holder_beyond_their_duration_while_a_node_is_down() => Run(async app =>
    {
        var lease = app.Lease("job");
        var held = await app.Client.AcquireLockAsync("door");
        var rival = NewApplication();
        Assert.True(await lease.Acquire());
        Cluster.Crash(FirstPrimaryOf(BucketName.Create("leases"), "job"), CrashKind.Silent);

        for (var round = 0; round < 10; round++)
        {
            await World.Delay(3 * Second);
            Assert.False(await rival.Lease("job").Acquire());
            Assert.Null(await rival.Client.TryAcquireLockAsync("door"));
        }

        Assert.Equal((true, true, false), (lease.CheckLease(), held.IsHeld, held.Lost.IsCancellationRequested));
    });

    [Fact]
    public void The_lease_of_a_paused_holder_is_taken_after_its_timeout_whatever_the_wall_clocks_say() => Run(async app =>
    {
        var anna = app.Lease("job");
        var lost = new TaskCompletionSource<Exception>();
        var rival = NewApplication();
        Assert.True(await anna.Acquire(lost.SetResult));
        var token = anna.FencingToken;
        var ben = rival.Lease("job");
        app.Machine.Pause();
        Assert.False(await ben.Acquire());
        rival.Machine.ClockOffset = TimeSpan.FromHours(1);

        await World.Delay(19.9 * Second);
        Assert.False(anna.CheckLease() || await ben.Acquire());
        await World.Delay(0.1 * Second);
        Assert.True(await ben.Acquire() && ben.FencingToken > token);

        app.Machine.Resume();
        await Takes(0, 0.1, lost.Task);
        Assert.False(await anna.Acquire());
    });

    [Fact]
    public void In_an_outage_the_holder_is_told_and_a_rival_gets_an_error_instead_of_an_answer() => Run(async app =>
    {
        var anna = app.Lease("job");
        var lost = new TaskCompletionSource<Exception>();
        Assert.True(await anna.Acquire(lost.SetResult));
        var ben = NewApplication().Lease("job");
        Assert.False(await ben.Acquire());
        Nodes.ForEach(node => node.Pause());

        await Task.WhenAll(Takes(17.5, 18.1, lost.Task), Takes(10, 15.2, Assert.ThrowsAsync<KvException>(ben.Acquire)));

        Assert.IsType<LeaseException>(await lost.Task);
        Assert.False(anna.CheckLease());
        Nodes.ForEach(node => node.Resume());
        Assert.True(await Takes(0, 5, anna.Acquire()));
    });

    [Fact]
    public void The_lock_of_a_client_that_has_ended_is_taken_after_the_duration_of_that_holder() => Run(async app =>
    {
        var abandoned = await app.Client.AcquireLockAsync("door");
        await app.Client.DisposeAsync();

        var held = await Takes(
            15, 15.5, NewApplication().Client.AcquireLockAsync("door", new LockOptions { Duration = TimeSpan.FromHours(1) }));

        Assert.Equal((false, true), (abandoned.IsHeld, abandoned.Lost.IsCancellationRequested));
        Assert.True(held.FencingToken > abandoned.FencingToken);
        await abandoned.DisposeAsync();
    });
}
