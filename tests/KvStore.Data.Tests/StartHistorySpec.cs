using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

public sealed class StartHistorySpec
{
    private MemoryFileSystem _files = new();
    private ulong _processes;

    [Fact]
    public void A_position_omits_visible_writes_that_are_not_synced()
    {
        using var data = Start();
        var before = data.History.Position;

        data.Store.Put(DataKeys.Generation, [], new WriteOptions { Durability = Durability.None }).ThrowIfRefused();

        Assert.Equal(before, data.History.Position);
        Assert.True(data.Store.LastSequence.Value > before!.Synced);
    }

    [Fact]
    public void A_copy_lacks_the_later_positions_of_its_start_and_all_of_later_starts()
    {
        DataPosition earlier, later;
        MemoryFileSystem copy;
        using (var first = Start())
        {
            earlier = Write(first);
            copy = _files.Clone();
            later = Write(first);
        }
        var ofNextStart = RunOnce();
        _files = copy;
        RunOnce();

        using var restored = Start();

        Assert.Equal([false, true, true], new[] { earlier, later, ofNextStart }.Select(restored.History.Lacks));
        Assert.False(restored.History.Lacks(later with { DataSet = 8 }));
    }

    [Fact]
    public void A_process_that_was_reverted_with_its_machine_lacks_its_own_later_positions()
    {
        using var data = Start();
        var position = Write(data);

        Assert.False(data.History.Lacks(position));
        Assert.True(data.History.Lacks(position with { Synced = position.Synced + 1 }));
    }

    [Fact]
    public void Records_that_healing_drops_raise_no_alarm()
    {
        var first = RunOnce();
        DataPosition second;
        using (var healed = Start())
        {
            second = Write(healed);
            var batch = new WriteBatch().Delete(DataKeys.Start(first.Start)).Delete(DataKeys.Start(second.Start));
            healed.RewriteIdentity(batch);
            healed.Store.Write(batch).ThrowIfRefused();
            Assert.False(healed.History.Lacks(first));
        }

        using var next = Start();

        Assert.Equal((false, false), (next.History.Lacks(first), next.History.Lacks(second)));
    }

    [Fact]
    public void A_readmitted_copy_starts_unclean_with_a_number_that_was_never_used()
    {
        RunOnce();
        var copy = _files.Clone();
        var lost = RunOnce();
        _files = copy;
        using (var recovery = Start())
        {
            recovery.Readmit(requiredRewinds: 1);
            recovery.MarkCleanStop();
        }

        using var data = Start();

        Assert.True(data.StartNumber > lost.Start);
        Assert.Equal((false, true, false), (data.History.Lacks(lost), data.History.IsReadmitted, data.IsUnbroken));
    }

    [Fact]
    public void The_heartbeat_of_a_new_start_replaces_a_position_only_after_a_handshake()
    {
        var known = RunOnce();
        var next = RunOnce();

        Assert.False(next.Supersedes(known, linkedProcess: known.Process));
        Assert.True(next.Supersedes(known, linkedProcess: next.Process));
    }

    private static DataPosition Write(DataSet data)
    {
        data.Store.Put(DataKeys.Generation, [], new WriteOptions { Durability = Durability.Group }).ThrowIfRefused();
        return data.History.Position!;
    }

    private DataPosition RunOnce()
    {
        using var data = Start();
        return Write(data);
    }

    private DataSet Start()
    {
        var options = new EngineOptions { FileSystem = _files, MemtableBytes = 1 << 20, ReserveBytes = 0 };
        var data = DataSet.Open("/data", options, NodeId.None, new NodeId(1, 1), freshBits: 7);
        data.History.Begin(++_processes);
        return data;
    }
}
