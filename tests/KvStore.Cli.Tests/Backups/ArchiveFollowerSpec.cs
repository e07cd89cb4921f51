using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Nodes;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>Every time that the catalog offers can be restored, whatever happens to the nodes and to the follower.</summary>
public sealed class ArchiveFollowerSpec : IDisposable
{
    private readonly FollowedCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_single_backup_has_a_write_between_two_checkpoints_in_all_copies_and_leaves_no_reader()
    {
        _cluster.Put("old");
        _cluster.Nodes[1].BeforeCall = () =>
        {
            _cluster.Nodes[1].BeforeCall = null;
            _cluster.Put("new");
            return Task.CompletedTask;
        };
        await _cluster.BackUpOnce();
        Assert.Equal("new new new", FollowedCluster.ValuesOf(_cluster.Folder, CutPlan.Of(_cluster.Folder.Read())));
        Assert.All(_cluster.Nodes, node => Assert.Empty(node.Checkpoints.Log.Readers));
    }

    [Fact]
    public async Task After_a_power_cut_at_any_step_of_a_round_the_catalog_offers_only_what_is_stored()
    {
        var first = await _cluster.Round("a", rounds: 2);
        List<MemoryFileSystem> crashes = [];
        _cluster.Restart(new FaultyFileSystem(_cluster.Disk)
        {
            Done = call =>
            {
                if (call.Changes) crashes.Add(_cluster.Disk.AfterCrash(new CrashPlan(0.5, 64, crashes.Count)));
            },
        });
        var second = await _cluster.Round("b");
        foreach (var folder in crashes.Select(disk => BackupFolder.Open("/archive", disk)))
        {
            Assert.Empty(ArchiveVerification.Run(folder).Damaged);
            Assert.True(folder.ReadCatalog().LastRestorable?.Time >= first);
        }
        var last = BackupFolder.Open("/archive", _cluster.Disk.AfterCrash(new CrashPlan(0, 64, 0)));
        Assert.Equal(("a a a", "b b b"), (_cluster.ValuesAt(first, last), _cluster.ValuesAt(second, last)));
        Assert.Single(last.Names());
    }

    [Fact]
    public async Task The_restorable_time_needs_two_nodes_of_three_and_catches_up_when_one_returns()
    {
        await _cluster.Round("a");
        _cluster.Nodes[0].IsAway = true;
        Assert.Equal("b b", _cluster.ValuesAt(await _cluster.Round("b")));
        _cluster.Nodes[1].IsAway = true;
        var alone = await _cluster.Round("c");
        Assert.Null(_cluster.ValuesAt(alone));
        _cluster.Nodes[1].IsAway = false;
        await _cluster.Round("d");
        Assert.Equal("b c", _cluster.ValuesAt(alone));
        Assert.Single(_cluster.Stored.Intervals);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_node_that_freezes_at_any_call_delays_a_round_by_two_seconds_at_most(int calls)
    {
        await _cluster.Round("a", rounds: 2);
        _cluster.Nodes[0].BeforeCall = () => calls-- > 0 ? Task.CompletedTask : new TaskCompletionSource().Task;
        var round = _cluster.Round("b");
        var begun = _cluster.Time.GetUtcNow();
        _cluster.Time.Advance(TimeSpan.FromSeconds(2));
        await round.WaitAsync(HangGuard.Timeout);
        Assert.StartsWith("b b", _cluster.ValuesAt(begun), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_clock_that_is_an_hour_ahead_labels_no_cut_even_when_its_node_is_alone()
    {
        _cluster.Nodes[2].Skew = TimeSpan.FromHours(1);
        await _cluster.Round("a");
        foreach (var (first, second) in new[] { (true, false), (true, true), (false, false) })
        {
            _cluster.Nodes[0].IsAway = first;
            _cluster.Nodes[1].IsAway = second;
            Assert.Equal(await _cluster.Round("b"), _cluster.Stored.OpenRunOf(_cluster.Nodes[2].Id)!.Sealed?.Time);
        }
    }

    [Fact]
    public async Task A_clock_that_the_follower_shares_with_one_of_two_nodes_labels_no_cut_when_it_jumps()
    {
        var shared = _cluster.Nodes[2];
        _cluster.Options = new FollowOptions(new BackupOptions(new MachineTime(_cluster.Time, shared)));
        _cluster.Restart();
        await _cluster.Round("a");
        _cluster.Nodes[0].IsAway = true;
        foreach (var hours in (int[])[1, 0])
        {
            shared.Skew = TimeSpan.FromHours(hours);
            Assert.Equal(await _cluster.Round("b"), _cluster.Stored.OpenRunOf(shared.Id)!.Sealed?.Time);
        }
    }

    [Theory]
    [InlineData(1, "a a", 1)]
    [InlineData(2, null, 2)]
    public async Task A_node_that_has_lost_its_log_gets_a_new_base_and_two_leave_a_gap(int lost, string? between, int intervals)
    {
        var before = await _cluster.Round("a", rounds: 2);
        foreach (var node in _cluster.Nodes.Take(lost)) node.Checkpoints.Log.Drop(_cluster.Stored.Reader!);
        _cluster.Time.Advance(TimeSpan.FromMinutes(1));
        var after = await _cluster.Round("c", rounds: 2);
        Assert.Equal(("a a a", "c c c"), (_cluster.ValuesAt(before), _cluster.ValuesAt(after)));
        Assert.Equal(between, _cluster.ValuesAt(before.AddSeconds(30)));
        Assert.Equal(intervals, _cluster.Stored.Intervals.Count);
    }

    [Fact]
    public async Task A_node_that_returns_with_its_log_closes_a_gap()
    {
        await _cluster.Round("a", rounds: 2);
        _cluster.Replace(_cluster.Nodes[0]);
        _cluster.Nodes[1].IsAway = true;
        await _cluster.Round("b", rounds: 2);
        Assert.Equal(2, _cluster.Stored.Intervals.Count);
        Assert.Contains(_cluster.Messages, message => message.Contains("of bucket default", StringComparison.Ordinal));
        _cluster.Nodes[1].IsAway = false;
        await _cluster.Round("c");
        Assert.Single(_cluster.Stored.Intervals);
        Assert.Single(_cluster.Messages, message => message.EndsWith("can be restored after all", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_disk_from_a_cold_copy_does_not_continue_the_log_whose_sequence_numbers_it_reuses()
    {
        await _cluster.Round("a", rounds: 2);
        using var former = _cluster.Nodes[0];
        var copy = former.Files.Clone();
        var run = _cluster.Stored.OpenRunOf(former.Id)!.Id;
        await _cluster.Round("b", rounds: 3);
        _cluster.Time.Advance(TimeSpan.FromMinutes(1));
        _cluster.Nodes[0] = new FollowedCluster.Machine(_cluster, former.Id, copy);
        for (var i = 0; i < 50; i++) _cluster.Put("c");
        await _cluster.Round("d");
        Assert.NotEqual(run, _cluster.Stored.OpenRunOf(former.Id)!.Id);
    }

    [Fact]
    public async Task Pruning_keeps_the_base_of_a_removed_node_until_the_window_has_passed_it()
    {
        var old = await _cluster.Round("a", rounds: 2);
        _cluster.Time.Advance(TimeSpan.FromHours(20));
        var late = await _cluster.Round("b");
        _cluster.Replace(_cluster.Nodes[0]);
        var joined = await _cluster.Round("c", rounds: 2);
        _cluster.Time.SetUtcNow(old + TimeSpan.FromDays(7.5));
        await _cluster.Round("d", rounds: 2);
        Assert.Equal(("b b b", "c c c"), (_cluster.ValuesAt(late), _cluster.ValuesAt(joined)));

        _cluster.Time.Advance(TimeSpan.FromHours(12));
        await _cluster.Round("e");
        Assert.Null(_cluster.ValuesAt(late));
        Assert.Equal("c c c", _cluster.ValuesAt(joined));
        Assert.DoesNotContain(
            _cluster.Folder.Objects.List("files").Concat(_cluster.Folder.Objects.List("logs")),
            name => name.Split('-').Intersect([$"{_cluster.Nodes[0].Id}", _cluster.Nodes[0].Id.Short()]).Any());
        Assert.Empty(ArchiveVerification.Run(_cluster.Folder).Damaged);
    }

    [Fact]
    public async Task No_rule_prunes_the_last_restorable_time()
    {
        var last = await _cluster.Round("a", rounds: 2);
        _cluster.Nodes[0].IsAway = _cluster.Nodes[1].IsAway = true;
        _cluster.Time.Advance(TimeSpan.FromDays(30));
        await _cluster.Round("b", rounds: 2);
        _cluster.Nodes[0].IsAway = false;
        await _cluster.BackUpOnce();
        _cluster.Writer.Prune(keep: 1, _cluster.Time.GetUtcNow());
        Assert.Equal("a a a", _cluster.ValuesAt(last));
    }

    [Fact]
    public async Task Logs_that_outgrow_a_tenth_of_the_base_cause_a_new_one()
    {
        _cluster.Options = _cluster.Options with { MinLogBytes = 0 };
        _cluster.Restart();
        await _cluster.Round(new Random(2).GetHexString(60_000));
        await _cluster.Round("a", rounds: 2);
        Assert.Single(_cluster.Folder.Names());
        await _cluster.Round(new Random(1).GetHexString(20_000));
        Assert.Equal(2, _cluster.Folder.Names().Count);
    }

    [Fact]
    public async Task A_chunk_that_is_omitted_foreign_or_damaged_is_refused()
    {
        var time = await _cluster.Round("a", rounds: 4);
        var nodes = CutPlan.At(_cluster.Folder, _cluster.Stored, time)!.Nodes;
        var node = nodes[0];
        var chunks = nodes[0].Chunks;
        Refused(node with { Chunks = [chunks[0], chunks[2]] });
        Refused(node with { Chunks = [chunks[1], chunks[2]] });
        Refused(node with { Chunks = nodes[1].Chunks });
        Refused(node with { Base = node.Base with { Log = node.Base.Log! with { DataSet = 99 } } });
        _cluster.Disk.FlipBit($"/archive/{chunks[1].Name}", 9);
        Refused(node);
        Assert.Equal(node.Base.Node, Assert.Single(ArchiveVerification.Run(_cluster.Folder).Damaged).Node);

        void Refused(NodeHistory history) => Assert.Throws<BackupException>(() => history.Read(_cluster.Folder).ToList());
    }

    [Theory]
    [InlineData("127.0.0.1:8081", "n2:4053", "n1:8080", "n2:8080")]
    [InlineData("127.0.0.1:8081", "n2:4053", "localhost:8080", "127.0.0.1:8081")]
    [InlineData("public:443", "n2:4053", "n1:8080", "public:443")]
    public void A_container_reaches_a_node_that_advertises_a_port_of_its_host(
        string advertised, string remoting, string entry, string expected) =>
        Assert.Equal(expected, MemberPlace.Of(advertised, remoting, entry));

    /// <summary>The clocks of a process on a node's machine. Only the wall clock has the machine's error.</summary>
    private sealed class MachineTime(TimeProvider right, FollowedCluster.Machine machine) : TimeProvider
    {
        public override long TimestampFrequency => right.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => right.GetUtcNow() + machine.Skew;

        public override long GetTimestamp() => right.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            right.CreateTimer(callback, state, dueTime, period);
    }
}
