using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Moves;

/// <summary>Other ring changes, the restart of a source and a short network partition do not delay a move.</summary>
public sealed class StuckMoveSpec : MovingPartitionTests
{
    private const string LongTimeout = "kv-store.anti-entropy.timeout = 1h";

    /// <summary>What <c>ACL SETUSER app on</c> does.</summary>
    private static readonly RingCommands.ChangeAccounts EnableApp = new(
        new AccountChange.Alter("app", app => app with { IsEnabled = true })
        {
            IfMissing = new Account("app", Rights.Of(Role.Read)) { CertificateNames = ["app"] },
        });

    [Fact]
    public void An_image_outlasts_rings_that_leave_its_primaries_alone() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndIsolate();
        var received = ImageBytes;

        await Command(EnableApp);
        var bucket = new BucketChange.Create(BucketName.Create("new"), BucketPolicy.Siblings, Quorum.OfMajorities(3, true));
        await Command(new RingCommands.ChangeBucket(bucket));
        await Moved();

        Assert.Equal(received, ImageBytes);
    });

    [Fact]
    public void An_image_does_not_outlast_a_canceled_change_that_its_receiver_has_missed() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndCancel();
        var received = ImageBytes;

        await BeginLeave();
        await Moved();

        Assert.True(ImageBytes > received);
    });

    [Fact]
    public void A_command_that_changes_nothing_makes_no_ring() => Run(async () =>
    {
        await Command(EnableApp);
        var epoch = Ring.Epoch;

        await Command(EnableApp);
        Assert.Equal(RingCommands.Outcome.Done, await OutcomeAt(Receiver, EnableApp));

        Assert.Equal(epoch, Ring.Epoch);
    });

    [Fact]
    public void A_command_that_changes_nothing_in_an_outdated_ring_is_not_skipped() => Run(async () =>
    {
        var manual = new RingCommands.SetMembership(IsAutomatic: false);
        await Command(manual);
        await Cluster.Settled();
        Cluster.Isolate(Receiver);
        await Command(new RingCommands.SetMembership(IsAutomatic: true));
        Assert.NotEqual(RingCommands.Outcome.Done, await OutcomeAt(Receiver, manual));

        Cluster.HealAll();
        Assert.Equal(RingCommands.Outcome.Done, await OutcomeAt(Receiver, manual));

        await Cluster.Settled();
        Assert.False(Ring.IsAutomatic);
    });

    [Fact]
    public void A_fill_continues_when_its_source_has_started() => Run(async () =>
    {
        await BeginLeave();
        await InstallAndIsolate();
        Cluster.Crash(Departing, CrashKind.Reset);
        Cluster.HealAll();
        await World.Delay(TimeSpan.FromSeconds(20));

        await ReturnsAndMoves();
    }, LongTimeout);

    [Fact]
    public void A_fill_continues_when_its_source_has_restarted_during_the_exchange() => Run(async () =>
    {
        await UntilMiddleOfFill();
        Cluster.Crash(Departing, CrashKind.Silent);

        await ReturnsAndMoves();
    }, LongTimeout);

    [Fact]
    public void A_fill_continues_after_a_network_partition_that_is_too_short_to_close_its_link() => Run(async () =>
    {
        await UntilMiddleOfFill();
        Cluster.Isolate(Departing);
        await World.Delay(TimeSpan.FromSeconds(6));
        Assert.Equal(MovePhase.WriteBothReadOld, Ring.PhaseOf(Partition));
        Assert.True(Cluster.Node(Receiver)!.Peers.IsLinked(Cluster.Id(Departing)));
        var healed = World.Now;

        await Moved();

        Assert.InRange(World.Now - healed, TimeSpan.Zero, TimeSpan.FromSeconds(20));
    }, LongTimeout);

    private async Task UntilMiddleOfFill()
    {
        await BeginLeave();
        await InstallAndIsolate();

        // Each of these values takes a message of its own.
        for (var key = Keys; key < Keys + 4; key++) await Put(key, bytes: 600_000);
        Cluster.HealAll();
        await Until(() => Enumerable.Range(Keys, 4).Any(key => !StateOn(Receiver, KeyOf(key)).IsEmpty));
    }

    private async Task<RingCommands.Outcome> OutcomeAt(int node, object command) =>
        (await Cluster.Node(node)!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan)).Outcome;

    private async Task ReturnsAndMoves()
    {
        Assert.True(Ring.PhaseOf(Partition) <= MovePhase.WriteBothReadOld);
        await Cluster.Start(Departing);
        var returned = World.Now;
        await Moved();
        Assert.InRange(World.Now - returned, TimeSpan.Zero, TimeSpan.FromSeconds(20));
    }
}
