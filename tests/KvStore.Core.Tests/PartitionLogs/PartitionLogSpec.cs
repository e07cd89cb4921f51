using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests the log's progress and costs in single situations. <see cref="LogHistorySpec"/> tests its safety.</summary>
public sealed class PartitionLogSpec
{
    private static readonly LogOptions LowLimits =
        new() { MaxRetainedBytes = 2000, PageBytes = 200, VerifyInterval = TimeSpan.FromDays(1) };

    private LogWorld _world = new(seed: 1, options: LowLimits);
    private ulong _sequence;

    private LogNode A => _world.Members[0];

    private LogNode B => _world.Members[1];

    private LogNode C => _world.Members[2];

    [Fact]
    public void A_steady_leader_sends_one_message_to_each_member_for_a_write_and_to_one_for_a_read()
    {
        Add(A, 1);
        _world.Run(0.05);
        var before = _world.Sent;
        Add(A, 2);
        Assert.Equal(3, Add(A, 0));
        _world.Run(0.05);
        Assert.Equal((2 * 2) + 2, _world.Sent - before);
    }

    [Fact]
    public void An_idle_log_sends_nothing_and_keeps_only_its_last_batch()
    {
        for (var i = 0; i < 50; i++) Add(A, 2);
        _world.Run(10);
        var before = _world.Sent;
        _world.Run(3 * 3600);
        Assert.Equal(before, _world.Sent);
        _world.AssertMembersAreEqual();
        Assert.All(_world.Members, member => Assert.Single(member.Disk.Batches));
    }

    [Fact]
    public void The_batches_for_a_member_that_was_down_are_deleted_once_it_has_caught_up()
    {
        Add(A, 2);
        C.Crash();
        Fill(A, 3);
        _world.Run(60);
        C.Start();
        _world.Run(60);

        Assert.Equal(0, C.Copies);
        Assert.All(_world.Members, member => Assert.Single(member.Disk.Batches));
    }

    [Fact]
    public void Members_that_restart_after_a_write_still_delete_their_old_batches()
    {
        Fill(A, 3);
        foreach (var member in _world.Members) member.Crash();
        foreach (var member in _world.Members) member.Start();
        _world.Run(60);

        Assert.All(_world.Members, member => Assert.Single(member.Disk.Batches));
    }

    [Fact]
    public void The_members_finish_the_open_slot_of_a_failed_leader_without_a_request()
    {
        Add(A, 2);
        _world.Run(1);
        _world.Drops = (_, to, message) => to == B.Id && message is LogMessage.Accept;
        Add(A, 2);
        A.Crash();
        _world.Drops = (_, _, _) => false;
        _world.Run(5);
        Assert.Equal((2UL, 2UL), (B.Disk.State!.Applied.Slot, C.Disk.State!.Applied.Slot));
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(100, 1)]
    public void A_member_that_was_down_catches_up_on_an_idle_partition(int missed, int copies)
    {
        Add(A, 2);
        C.Crash();
        Fill(A, missed);
        _world.Run(60);
        C.Start();
        _world.Run(15);
        _world.AssertMembersAreEqual();
        Assert.Equal(copies, C.Copies);
    }

    [Fact]
    public void A_member_catches_up_without_a_request_although_the_leader_that_it_missed_is_down()
    {
        _world.Isolate(C);
        Add(A, 2);
        _world.Run(5);
        _world.Heal();
        A.Crash();
        B.Do((log, view) => log.OnAvailabilityChanged(view));
        _world.Run(15);
        Assert.Equal(1UL, C.Disk.State?.Applied.Slot);
    }

    [Theory]
    [InlineData(20_000, 1)]
    [InlineData(200_000, 0)]
    public void A_member_that_has_missed_less_than_a_quarter_of_the_rows_size_takes_no_copy(int rowBytes, int copies)
    {
        _world.RowBytes = rowBytes;
        Add(A, 2);
        C.Crash();
        Fill(A, 100);
        _world.Run(60);
        C.Start();
        // The source of a fetch keeps its batches for two of the longest pauses.
        _world.Run(30);
        Add(A, 2);
        _world.Run(2);

        _world.AssertMembersAreEqual();
        Assert.Equal(copies, C.Copies);
        Assert.All(_world.Members, member => Assert.InRange(member.Disk.Batches.Count, 1, 4));
    }

    [Fact]
    public void A_member_that_needs_a_copy_relays_its_calls()
    {
        A.Crash();
        Fill(B, 100);
        _world.Drops = (_, _, message) => message is LogMessage.Fetched;
        A.Start();
        var start = _world.Now;
        Assert.Equal(2, Add(A, 2));
        Assert.InRange(_world.Now - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
    }

    [Fact]
    public void A_copy_that_takes_longer_than_batches_are_kept_begins_once()
    {
        C.Crash();
        Fill(A, 200);
        C.MaxDiskDelay = TimeSpan.FromMilliseconds(200);
        C.Start();
        for (var i = 0; i < 3000 && C.Disk.State is not { IsComplete: true, Applied.Slot: > 200 }; i++) Add(A, 2);
        Assert.Equal((true, 1), (C.Disk.State!.IsComplete, C.Copies));
    }

    [Fact]
    public void A_member_catches_up_without_a_request_although_the_leader_that_it_missed_has_left()
    {
        var leaving = A;
        var absent = C;
        var mover = new LogMover(_world);
        _world.Isolate(absent);
        mover.Begin(_world.Nodes.Take(3).Select(node => node == leaving ? _world.Nodes[3].Id : node.Id));
        // The write follows the seal, at which every old primary would announce it.
        Move(until: MovePhase.WriteBothReadNew);
        Add(leaving, 1);
        _world.Run(2);
        Move(until: MovePhase.None);
        _world.Heal();
        _world.Run(60);
        _world.AssertMembersAreEqual();

        void Move(MovePhase until)
        {
            for (var step = 0; step < 10 && mover.Phase != until; step++)
            {
                mover.Step();
                _world.Run(0.5);
            }
            Assert.Equal(until, mover.Phase);
        }
    }

    [Fact]
    public void A_move_ends_although_a_busy_leader_is_not_asked_for_the_seal()
    {
        var leader = A;
        var mover = new LogMover(_world) { Unasked = leader.Id };
        var total = Add(leader, 2);
        mover.Begin(_world.Nodes.Take(3).Select(node => node == leader ? _world.Nodes[3].Id : node.Id));
        for (var step = 0; step < 50 && mover.Phase != MovePhase.WriteBothReadNew; step++)
        {
            total += 2;
            Assert.Equal(total, Add(leader, 2));
            mover.Step();
            _world.Run(0.2);
        }
        Assert.Equal(MovePhase.WriteBothReadNew, mover.Phase);
    }

    [Fact]
    public void One_node_stays_writable_while_a_second_one_has_no_copy_yet()
    {
        _world = new LogWorld(seed: 1, primaries: 1, LowLimits);
        var first = _world.Nodes[0];
        var second = _world.Nodes[1];
        var mover = new LogMover(_world);
        Fill(first, 50);
        _world.Drops = (_, _, message) => message is LogMessage.Fetched;
        mover.Begin([first.Id, second.Id]);
        for (var step = 1; step <= 10; step++)
        {
            mover.Step();
            _world.Run(0.5);
            Assert.Equal(2 * step, Add(first, 2));
        }
        Assert.Equal(MovePhase.WriteBothReadOld, mover.Phase);

        _world.Drops = (_, _, _) => false;
        for (var step = 0; step < 60; step++)
        {
            mover.Step();
            _world.Run(0.5);
        }
        Assert.Equal(MovePhase.None, mover.Phase);
        _world.AssertMembersAreEqual();
    }

    [Fact]
    public void A_batch_is_chosen_although_the_disks_take_longer_than_any_timeout()
    {
        Add(A, 2);
        foreach (var member in _world.Members) member.MaxDiskDelay = TimeSpan.FromSeconds(20);
        _world.Call(A, new Transfer(2), Next());
        _world.Run(600);
        Assert.All(_world.Members, member => Assert.Equal(2UL, member.Disk.State!.Applied.Slot));
    }

    [Fact]
    public void A_call_fails_at_once_and_is_not_done_without_a_reachable_majority()
    {
        B.Crash();
        C.Crash();
        var start = _world.Now;
        var result = _world.Call(A, new Transfer(2), Next())!.Value;
        Assert.Equal((RequestResult.NotDone, CommandFailure.TooFewPrimaries), (result.Status, result.Failure));
        Assert.InRange(_world.Now - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Only_the_member_that_is_outvoted_by_checksums_takes_a_new_copy(int index)
    {
        Fill(A, 20);
        _world.Run(2);
        var wrong = _world.Members[index];
        var right = C.Disk.Listing.ToList();
        _world.ChecksRows = false;
        wrong.Reset(wrong.Disk.With([RowWrite.Put(RowOf(7), new byte[] { 0xBA })]));
        _world.Run(2 * 24 * 3600);
        Assert.Equal([(wrong.Id, true)], _world.Differences);
        Assert.All(_world.Members, member => Assert.Equal(right, member.Disk.Listing));
        Assert.Equal(1, _world.Members.Sum(member => member.Copies));
    }

    [Fact]
    public void Two_members_that_differ_both_keep_their_rows()
    {
        _world = new LogWorld(seed: 1, primaries: 2, LowLimits) { ChecksRows = false };
        Fill(A, 20);
        _world.Run(2);
        A.Reset(A.Disk.With([RowWrite.Delete(RowOf(7))]));
        _world.Run(2 * 24 * 3600);
        Assert.Equal([false], _world.Differences.Select(difference => difference.IsOutvoted).Distinct());
        Assert.Equal(0, A.Copies + B.Copies);
        Assert.All(_world.Members, member => Assert.True(member.Disk.State!.IsComplete));
    }

    [Fact]
    public void A_leader_that_meets_a_damaged_row_relays_the_call_and_takes_a_copy()
    {
        Fill(A, 20);
        _world.Run(2);
        A.Reset(A.Disk with { Damaged = RowOf(7) });
        var read = _world.Call(A, new GetRows(LogClient.Counter, [[7]]))!.Value;
        Assert.Equal([7], GetRows.ReadReply(read.EncodedReply())[0]![..1]);
        _world.Run(5);
        Assert.Null(A.Disk.Damaged);
        _world.AssertMembersAreEqual();
    }

    [Fact]
    public void A_single_member_with_a_damaged_row_serves_the_other_rows()
    {
        _world = new LogWorld(seed: 1, primaries: 1, LowLimits);
        Fill(A, 20);
        _world.Run(2);
        A.Reset(A.Disk with { Damaged = RowOf(7) });
        Assert.Equal(RequestResult.NotDone, _world.Call(A, new GetRows(LogClient.Counter, [[7]]))!.Value.Status);
        Assert.Equal(2, Add(A, 2));
    }

    [Fact]
    public void A_member_with_a_full_disk_votes_only_if_its_vote_is_needed()
    {
        Add(A, 2);
        _world.Run(1);
        C.IsDiskFull = true;
        var before = C.Disk;
        Add(A, 2);
        _world.Run(0.1);
        Assert.Same(before, C.Disk);

        C.IsDiskFull = false;
        _world.Run(5);
        B.IsDiskFull = true;
        C.IsDiskFull = true;
        Assert.Equal(6, Add(A, 2));
    }

    private static byte[] RowOf(byte number) => new BucketRows(LogWorld.Bucket).Sorted(LogClient.Counter.Key, [number]);

    private CallIdentity Next() => new(new RequestId(1, ++_sequence), Settled: _sequence - 1);

    private long Add(LogNode node, long amount)
    {
        var result = _world.Call(node, new Transfer(amount), Next());
        Assert.Equal(RequestResult.Done, result?.Status);
        return Transfer.ReadReply(result).Number;
    }

    private void Fill(LogNode node, int rows)
    {
        for (var i = 0; i < rows; i++)
        {
            var write = new WriteRows(LogClient.Counter, [], [new([(byte)i], [(byte)i, .. new byte[50]])]);
            Assert.Equal(RequestResult.Done, _world.Call(node, write, Next())!.Value.Status);
        }
    }
}
