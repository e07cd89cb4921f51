using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.SortedRows;
using KvStore.Core.Tests.Checking;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// Tests transactions over several keys while messages are lost, repeated and delayed, nodes crash and are cut off, disks are
/// slow, and the partition moves in changes that are also canceled and reversed.
/// </summary>
public sealed class LogHistorySpec
{
    [Fact]
    public void Every_history_is_linearizable_and_ends_with_equal_members_and_an_empty_outbox()
    {
        var calls = 0;
        var copies = 0;
        var moves = 0UL;
        var runs = Seeds.Run(0, 150, fresh: 5_000, seed =>
        {
            var (world, history) = Run(seed);
            calls += history;
            copies += world.Nodes.Sum(node => node.Copies);
            moves += world.Ring.Epoch.Number;
        });
        Assert.True(
            calls > runs * 50 && copies > runs && moves > (ulong)runs * 5, $"{calls} calls, {copies} copies, {moves} epochs");
    }

    [Fact]
    public void Histories_are_linearizable_if_several_events_share_a_step() =>
        Seeds.Run(0, 30, fresh: 2_000, seed => Run(seed, sharesSteps: true));

    [Fact]
    public void Histories_are_linearizable_if_one_member_at_a_time_loses_its_vote_or_its_rows() =>
        Seeds.Run(0, 40, fresh: 5_000, seed => Run(seed, sharesSteps: seed % 2 == 0, damages: true));

    [Fact]
    public void With_two_sites_histories_are_linearizable_and_every_batch_is_in_both() =>
        Seeds.Run(0, 12, fresh: 2_000, seed => Run(seed, damages: seed % 2 == 0, hasSites: true));

    [Fact]
    public void Histories_are_linearizable_if_members_take_images()
    {
        var images = 0;
        var runs = Seeds.Run(
            0, 80, fresh: 5_000, seed => images += RunWithImages(seed).World.Nodes.Sum(node => node.Images.Installed));
        Assert.True(images > runs, $"{images} images in {runs} runs");
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ImageKeepsOldSlot")]
    public void A_planted_bug_in_images_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(0, 3_000), seed => PlantedBug.IsDetectedBy(Record.Exception(() => RunWithImages(seed))));
    }

    [Fact]
    [Trait("Run", "Release")]
    public void Five_hundred_histories_with_damage_are_linearizable() =>
        Seeds.Run(1_000, 500, fresh: 500, seed => Run(seed, sharesSteps: seed % 2 == 0, damages: true));

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("VoteFromOneMember")]
    public void A_planted_bug_in_healing_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(
            Enumerable.Range(0, 3_000), seed => PlantedBug.IsDetectedBy(Record.Exception(() => Run(seed, damages: true))));
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("CommitNamesNoBallot")]
    [InlineData("ReplyWithoutConfirmation")]
    [InlineData("ReplyBeforeChosen")]
    [InlineData("AppliedBeforeChosen")]
    [InlineData("OpenSlotIgnored")]
    [InlineData("VoteWhileBehind")]
    [InlineData("CopyLooksComplete")]
    [InlineData("VoteBeforeSync")]
    [InlineData("LongReplyNotKept")]
    [InlineData("MoveWithoutSeal")]
    [InlineData("DeliveryMarkIgnored")]
    public void A_planted_bug_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(0, 3_000), seed => PlantedBug.IsDetectedBy(Record.Exception(() => Run(seed))));
    }

    private static (LogWorld World, int Calls) RunWithImages(int seed) =>
        Run(seed, sharesSteps: seed % 4 > 1, damages: seed % 2 == 0, hasImages: true);

    private static (LogWorld World, int Calls) Run(
        int seed, bool sharesSteps = false, bool damages = false, bool hasSites = false, bool hasImages = false)
    {
        var options = hasImages ? LogWorld.LowLimits with { MinImageBytes = 0 } : null;
        var world = new LogWorld(seed, options: options, hasSites: hasSites) { IsLossy = true, SharesSteps = sharesSteps };
        var history = new List<RegisterCall>();
        var mover = new LogMover(world);
        var clients = Enumerable.Range(1, 4).Select(session => new LogClient(world, (ulong)session, history)).ToList();
        // Some logs begin during a move.
        foreach (var client in clients) world.After(seed % 4 == 0 ? TimeSpan.FromSeconds(1.5) : TimeSpan.Zero, client.Next);
        for (var step = 0; step < 50; step++)
        {
            Disturb(world);
            if (damages) Damage(world);
            if (seed % 3 > 0) Move(world, mover, fewest: damages ? 3 : 1);
            world.Run(world.Random.NextDouble() * 0.6);
        }

        world.Heal();
        clients.ForEach(client => client.IsStopped = true);
        for (var step = 0; step < 60; step++)
        {
            mover.Step();
            world.Run(0.5);
        }
        Assert.True(mover.Phase == MovePhase.None && clients.TrueForAll(client => client.IsIdle), "the log made no progress");
        var start = world.Now.Ticks;
        history.Add(
            RegisterCall.Read(start, start + 1, Transfer.ReadReply(world.Call(world.Members[^1], new Transfer(0))).Number));
        Assert.Equal(LinearizabilityVerdict.Linearizable, WglChecker.Check(history));
        Assert.Equal(
            LogClient.CountIn(world.Call(world.Members[0], new GetRows(LogClient.Counter, [[0]]))), world.Destination.Number);
        while (world.Members.Any(member => member.Log!.NextTick < world.Now + TimeSpan.FromSeconds(1)
            || !member.Disk.State!.Accepted.IsNone)
            && world.Now < TimeSpan.FromSeconds(90))
            world.Run(0.1);
        world.AssertMembersAreEqual();
        Assert.Empty(world.Differences);
        Assert.All(world.Nodes.Except(world.Members), former => Assert.Empty(former.Disk.Rows));
        return (world, history.Count);
    }

    private static void Disturb(LogWorld world)
    {
        var node = world.Members[world.Random.Next(world.Members.Count)];
        var other = world.Nodes[world.Random.Next(world.Nodes.Count)];
        switch (world.Random.Next(12))
        {
            case 0:
                node.Crash();
                world.After(world.Delay(TimeSpan.FromSeconds(3)), node.Start);
                break;
            case 1:
                node.Crash();
                node.Start();
                break;
            case 2:
                world.Isolate(node);
                break;
            case 3:
                world.Cuts.Add((node.Id, other.Id));
                break;
            case 4:
                node.MaxDiskDelay = TimeSpan.FromMilliseconds(world.Random.Next(2) == 0 ? 200 : 5);
                break;
            case 5:
                world.IsDetectorBlind = !world.IsDetectorBlind;
                break;
            case 6 or 7 or 8:
                world.Cuts.Clear();
                break;
        }
        other.Learn(world.Ring);
    }

    private static void Damage(LogWorld world)
    {
        var node = world.Members[world.Random.Next(world.Members.Count)];
        var choice = world.Random.Next(10);
        if (node.Log is null || world.Nodes.Any(other => other != node
            && (other.Disk.State is { Abstains: true } or { IsComplete: false } || other.Log?.Health > LogHealth.Intact)))
            return;
        if (choice < 3) node.LoseVote(keepsState: choice == 0);
        else if (choice == 3) node.Do((log, view) => log.OnDamaged(acceptsRisk: false, view));
    }

    private static void Move(LogWorld world, LogMover mover, int fewest)
    {
        var choice = world.Random.Next(12);
        if (mover.Phase == MovePhase.None && choice < 6)
            mover.Begin(world.Nodes.OrderBy(_ => world.Random.Next()).Take(Math.Clamp(choice + 1, fewest, 3))
                .Select(node => node.Id));
        else if (choice == 0) mover.Reverse();
        else if (choice == 1) mover.Cancel();
        else mover.Step();
    }
}
