using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>While B is down, A and C acknowledge writes. C is then reverted, and continues with B while A is down.</summary>
public sealed class LogForkSpec : LogScenario
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    [InlineData(1, 100)]
    [InlineData(100, 1)]
    public void The_minority_keeps_a_checkpoint_and_takes_the_history_of_the_majority(int lost, int later)
    {
        var rows = Fork(lost, later);
        A.Start();
        World.Run(0.2);
        Assert.Equal(rows, Assert.Single(A.Checkpoints).Listing);
        AssertHeals();
        Assert.Equal(1, World.Ring.Rewinds.Count);
        B.Crash();
        Assert.Equal(2 + 4 * later, Add(A, 0));
    }

    [Fact]
    public void The_minority_serves_no_read_and_keeps_its_rows_until_it_has_a_checkpoint()
    {
        var rows = Fork(lost: 1, later: 1);
        A.CanKeepCheckpoints = false;
        A.Start();
        Assert.Equal(6, Add(A, 0));
        World.Run(30);
        Assert.Equal(rows, A.Disk.Listing);
        Assert.Equal([LogHealth.Diverged, LogHealth.Intact, LogHealth.Intact], World.Members.Select(node => node.Log!.Health));
        A.CanKeepCheckpoints = true;
        AssertHeals();
    }

    [Fact]
    public void Without_a_majority_a_fork_is_reported_and_nothing_is_replaced()
    {
        var first = Fork(lost: 1, later: 3);
        var second = B.Disk.Listing;
        C.Crash();
        A.Start();
        World.Run(30);
        Assert.Equal((LogHealth.Diverged, LogHealth.Diverged), (A.Log!.Health, B.Log!.Health));
        Assert.Equal(first, A.Disk.Listing);
        Assert.Equal(second, B.Disk.Listing);
        C.Start();
        AssertHeals();
    }

    [Theory]
    [InlineData(1, 12)]
    [InlineData(12, 1)]
    public void The_hash_finds_a_fork_whose_authors_are_forgotten(int lost, int later)
    {
        Fork(lost, later, restarts: true);
        A.Start();
        AssertHeals();
        Assert.Single(A.Checkpoints);
        Assert.Equal(2 + 4 * later, Add(A, 0));
    }

    [Fact]
    public void Members_converge_after_a_revert_although_messages_are_lost() => Seeds.Run(0, 40, fresh: 5_000, seed =>
    {
        World = WorldOf(primaries: 3, seed);
        Fork(lost: World.Random.Next(4), later: World.Random.Next(4));
        World.IsLossy = true;
        A.Start();
        for (var i = 0; i < 10; i++) TryAdd(World.Members[World.Random.Next(3)], 2 * World.Random.Next(2));
        World.Heal();
        AssertHeals();
    });

    [Fact]
    public void Copies_of_a_key_with_one_version_and_two_values_differ()
    {
        var copy = new StrongCopy(Version: 2, null, 1, 0, Hash: 7, new byte[1], 0, 0);
        Assert.Equal(StrongCopy.ContentOf(copy), StrongCopy.ContentOf(copy with { Start = new byte[1] }));
        Assert.NotEqual(StrongCopy.ContentOf(copy), StrongCopy.ContentOf(copy with { Hash = 8 }));
    }

    /// <summary>Returns the rows of A, which is down.</summary>
    private List<string> Fork(int lost, int later, bool restarts = false)
    {
        World.ChecksRows = false;
        Settle(A, 2);
        var snapshot = C.Disk;
        B.Crash(keepsAll: true);
        Write(A, 2, lost);
        A.Crash(keepsAll: true);
        C.Revert(snapshot);
        B.Start();
        Write(B, 4, later);
        return [.. A.Disk.Listing];

        void Write(LogNode leader, long amount, int times)
        {
            for (var i = 0; i < times; i++)
            {
                Add(leader, amount);
                if (!restarts) continue;
                leader.Crash(keepsAll: true);
                leader.Start();
            }
            World.Run(5);
        }
    }
}
