using KvStore.Core.Calls;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests damaged blocks, verifications on request, and full disks.</summary>
public sealed class LogRepairSpec : LogScenario
{
    [Fact]
    public void Damage_is_contained_only_when_a_copy_has_replaced_the_state_and_the_batches()
    {
        Settle(A, 2, times: 5);
        World.Isolate(B);
        B.Reset(MemoryLog.Empty);
        B.Do((log, view) => log.OnDamaged(acceptsRisk: false, view));
        World.Run(30);
        Assert.Equal((0, LogHealth.Damaged), (B.Reports.Count, B.Log!.Health));
        World.Heal();
        AssertHeals();
        Assert.IsType<LogEffect.DamageContained>(Assert.Single(B.Reports));
        Assert.Contains(B.Disk.State!.Applied.Slot, B.Disk.Batches.Keys);
    }

    [Fact]
    public void A_copy_is_reported_intact_only_when_it_is_on_disk()
    {
        Settle(A, 2, times: 5);
        B.MaxDiskDelay = TimeSpan.FromMilliseconds(200);
        B.Revert(B.Disk.With(new LogEffect.Store([], B.Disk.State! with { CopyFrom = [] }, Synced: true)));
        for (var step = 0; step < 40_000 && B.Log!.Health != LogHealth.Intact; step++) World.Run(0.001);
        Assert.Equal((LogHealth.Intact, true), (B.Log!.Health, B.Disk.State!.IsComplete));
    }

    [Fact]
    public void The_only_copy_continues_with_damage_if_the_operator_accepts_the_risk()
    {
        World = WorldOf(primaries: 1);
        Settle(A, 2);
        A.Do((log, view) => log.OnDamaged(acceptsRisk: false, view));
        Settle(A, 2);
        Assert.Empty(A.Reports);
        A.Do((log, view) => log.OnDamaged(acceptsRisk: true, view));
        AssertHeals();
        Assert.Single(A.Reports);
        Assert.Equal(4, Add(A, 0));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_verification_finds_and_repairs_different_rows_at_once(int index)
    {
        Settle(A, 2);
        World.ChecksRows = false;
        var wrong = World.Members[index];
        wrong.Reset(wrong.Disk.With([RowWrite.Delete(wrong.Disk.Rows.Keys.Last())]));
        for (var i = 0; i < 2; i++)
        {
            A.Do((log, view) => log.OnVerify(acceptsRisk: false, view));
            World.Run(0.3);
        }
        Assert.Equal([false, true], A.Reports.Cast<LogEffect.Verified>().Select(result => result.IsSound));
    }

    [Fact]
    public void A_member_with_a_full_disk_catches_up_when_its_vote_is_needed()
    {
        Settle(A, 2);
        B.IsDiskFull = true;
        Settle(A, 2, times: 3);
        Assert.False(A.View.LacksSpace());
        C.Crash();
        Assert.True(A.View.LacksSpace());
        Assert.Equal(10, Add(A, 2));
    }

    [Fact]
    public void A_change_that_no_majority_can_store_is_refused_and_reads_continue()
    {
        Settle(A, 2);
        B.IsDiskFull = true;
        Settle(A, 2, times: 100);
        C.Crash();
        Assert.Equal(RequestResult.NotDone, TryAdd(A, 2)?.Status);
        A.Do((log, view) => log.OnVerify(acceptsRisk: false, view));
        Assert.Equal(202, Add(A, 0));
        B.IsDiskFull = false;
        World.Run(5);
        Assert.Equal(204, Add(A, 2));
    }

    [Fact]
    public void A_change_that_no_majority_can_store_does_not_fail_the_read_that_waits_with_it()
    {
        Settle(A, 2);
        B.IsDiskFull = true;
        Settle(A, 2, times: 100);
        C.Crash();

        // The first read occupies the leader, so that the next two calls wait for the same batch.
        A.Call(new Transfer(0), identity: default, _ => { });
        A.Call(new Transfer(2), identity: default, _ => { });

        Assert.Equal(202, Add(A, 0));
    }
}
