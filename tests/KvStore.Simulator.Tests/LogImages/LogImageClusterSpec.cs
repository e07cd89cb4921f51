using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Node.Images;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.LogImages;

/// <summary>Whole nodes copy the log of a table or a journal as an image.</summary>
public sealed class LogImageClusterSpec
{
    private const int Receiver = 2;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(LogContent.Table)]
    [InlineData(LogContent.Journal)]
    public void A_member_that_is_far_behind_takes_one_image_while_writes_continue(LogContent content) => Run(content, async log =>
    {
        await BeginSlowTransfer(log);

        await log.Write(30);
        Assert.Equal(0, log.Images);
        log.Cluster.Machine(Receiver).Bandwidth = 0;

        await log.AssertEqualCopies();
        Assert.Equal(1, log.Images);
        Assert.All(log.Primaries(), node => Assert.Empty(TransfersOf(log, node).Snapshot()));
    });

    [Theory]
    [InlineData(LogContent.Table)]
    [InlineData(LogContent.Journal)]
    public void After_a_move_the_former_member_frees_the_space_of_its_rows(LogContent content) => Run(content, async log =>
    {
        await log.Start();
        await log.Write(100);
        while (log.Primaries().Max() < 3)
        {
            log.Cluster.Add();
            await log.Cluster.CommitStaged(0, ring => ring.Members.Length == log.Cluster.Count);
            await log.Cluster.Settled();
        }
        var former = Enumerable.Range(0, 3).Except(log.Primaries()).Single();
        Assert.Equal(1, log.Images);

        await log.World.Delay(Second);
        Assert.Null(LogCheck.LogOf(log.Cluster.Node(former)!, log.Partition).ReadState());
        await log.World.Delay(29 * Second);

        Assert.InRange(TableBytes(log.Cluster.Files(former)), 0, 10 * LargeLog.RecordBytes);
        await log.AssertEqualCopies();
    });

    [Fact]
    public void A_transfer_fails_promptly_when_its_source_restarts() => Run(LogContent.Table, async log =>
    {
        var source = await BeginSlowTransfer(log);

        log.Cluster.Crash(source, CrashKind.Reset);
        log.Cluster.Machine(Receiver).Bandwidth = 0;
        await log.Cluster.Start(source);
        await log.World.Delay(5 * Second);

        Assert.Equal(1, log.Images);
        await log.AssertEqualCopies();
    });

    [Theory]
    [InlineData(true, 6)]
    [InlineData(false, 20)]
    public void A_source_releases_the_image_of_a_receiver_that_has_crashed(bool restarts, int seconds) =>
        Run(LogContent.Table, async log =>
        {
            var source = await BeginSlowTransfer(log);

            log.Cluster.Crash(Receiver, CrashKind.Silent);
            log.Cluster.Machine(Receiver).Bandwidth = 0;
            if (restarts) await log.Cluster.Start(Receiver);
            await log.World.Delay(seconds * Second);

            Assert.Empty(TransfersOf(log, source).Snapshot());
        });

    [Fact]
    public void A_source_heals_the_damage_that_a_receiver_has_found_in_its_image() => Run(LogContent.Table, async log =>
    {
        await log.LeaveThirdBehind();
        await log.Write(200);
        for (var node = 0; node < Receiver; node++)
        {
            await log.Cluster.Stop(node);
            log.Cluster.Deepen(node);
            await log.Cluster.Start(node);
        }
        log.Cluster.Machine(Receiver).Bandwidth = 500_000;
        await log.Cluster.Start(Receiver);
        await log.Until(() => TransfersOf(log, Receiver).BytesReceived > 0);
        var source = SourceOf(log);

        // The last bytes of the image are beyond the window, so the source has not read them yet.
        var files = log.Cluster.Files(source);
        foreach (var table in TablesOf(files)) files.FlipBit(table, files.LengthOf(table) * 8 * 9 / 10);
        log.Cluster.Machine(Receiver).Bandwidth = 0;

        // Given more time, the source's own background reads would find the damage too.
        await log.Until(() => TransfersOf(log, source).Snapshot().Count == 0);
        await log.World.Delay(Second / 2);
        var found = log.Cluster.Node(source)!.Disk.Damage;
        Assert.True(found.Blocks + found.Healed > 0);
        await log.World.Delay(60 * Second);

        Assert.True(log.Cluster.Node(source)!.Disk.LogHealth.Repairs > 0);
        var damage = log.Cluster.Node(Receiver)!.Disk.Damage;
        Assert.Equal((0, 0L), (damage.Blocks, damage.Healed));
        await log.AssertEqualCopies();
    });

    [Fact]
    public void Only_a_request_from_the_link_of_a_member_begins_an_export() => Run(LogContent.Journal, async log =>
    {
        await log.Start();
        var images = log.Cluster.System(0).ActorSelection("/user/kv/images");
        var open = new ImageProtocol.ImageEnvelope(
            new ImageMessage.Open(1, log.Partition, ImageKind.Rows, log.Cluster.Ring(0)!.Epoch));
        await log.World.Delay(Second);
        log.Cluster.Isolate(0);

        images.Tell(open);
        images.Tell(new PeerRequest(RequestOrigin.OfPeer(new NodeId(7, 7)), open));
        images.Tell(new PeerRequest(RequestOrigin.OfPeer(log.Cluster.Id(1)), open));
        await log.World.Delay(Second / 10);

        Assert.Equal(log.Cluster.Id(1), Assert.Single(TransfersOf(log, 0).Snapshot()).Peer);
    });

    /// <summary>A step is a call that creates, syncs, renames or deletes a file, from the request for the image on.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(LogContent.Table)]
    [InlineData(LogContent.Journal)]
    public void A_power_failure_of_the_receiver_at_any_step_leaves_equal_copies(LogContent content)
    {
        var steps = 0;
        for (var hasCrashed = true; hasCrashed; steps++)
            Run(content, async log => hasCrashed = await CrashAfter(log, steps), seed: (ulong)steps);
        Assert.True(steps > 5, $"only {steps} steps");
    }

    private static void Run(LogContent content, Func<LargeLog, Task> test, ulong seed = 1)
    {
        using var log = new LargeLog(content, seed);
        log.World.Run(() => test(log));
    }

    /// <summary>Returns false if the copy has ended in fewer steps.</summary>
    private static async Task<bool> CrashAfter(LargeLog log, int steps)
    {
        await log.LeaveThirdBehind();
        var cluster = log.Cluster;
        var crashed = new TaskCompletionSource<MemoryFileSystem>(TaskCreationOptions.RunContinuationsAsynchronously);
        log.OnFileCall = (node, call) =>
        {
            var hasBegun = TransfersOf(log, 0).BytesSent + TransfersOf(log, 1).BytesSent > 0;
            if (node != Receiver || !hasBegun || !call.Changes || call.Operation == FileOperation.Write) return;
            steps--;
            if (steps == -1) crashed.SetResult(cluster.Files(node).AfterCrash(new CrashPlan(0.5, pieceBytes: 512, seed: 1)));
        };
        await cluster.Start(Receiver);
        await Task.WhenAny(crashed.Task, log.World.Delay(5 * Second));
        log.OnFileCall = null;
        if (crashed.Task.IsCompleted)
        {
            cluster.Crash(Receiver, CrashKind.Silent);
            cluster.Revert(Receiver, await crashed.Task);
            await cluster.Start(Receiver);
        }
        await log.AssertEqualCopies();
        return crashed.Task.IsCompleted;
    }

    /// <summary>Returns the source when the first bytes have arrived.</summary>
    private static async Task<int> BeginSlowTransfer(LargeLog log)
    {
        await log.LeaveThirdBehind();
        log.Cluster.Machine(Receiver).Bandwidth = 500_000;
        await log.Cluster.Start(Receiver);
        await log.Until(() => TransfersOf(log, 0).BytesSent + TransfersOf(log, 1).BytesSent > 0);
        return SourceOf(log);
    }

    private static int SourceOf(LargeLog log) => TransfersOf(log, 0).BytesSent > 0 ? 0 : 1;

    private static ImageTransfers TransfersOf(LargeLog log, int node) => log.Cluster.Node(node)!.ImageTransfers;

    private static IEnumerable<string> TablesOf(MemoryFileSystem files) =>
        files.List("/data").Where(name => name.EndsWith(".sst", StringComparison.Ordinal)).Select(name => $"/data/{name}");

    private static long TableBytes(MemoryFileSystem files) => TablesOf(files).Sum(files.LengthOf);
}
