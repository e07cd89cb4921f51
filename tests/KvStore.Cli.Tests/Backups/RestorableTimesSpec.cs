using System.Text.Json;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage.Vfs;
using Machine = KvStore.Cli.Backups.FollowedCluster.Machine;

namespace KvStore.Cli.Backups;

/// <summary>A restore accepts every time that the catalog lists, whatever has changed between two rounds.</summary>
public sealed class RestorableTimesSpec : IDisposable
{
    private static readonly PartitionId Partition = new(5);

    private readonly FollowedCluster _cluster = new();

    private List<Machine> Nodes => _cluster.Nodes;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_ring_that_lasted_less_than_a_round_leaves_its_gap_also_across_a_restart(bool restarts)
    {
        var before = await _cluster.Round("a", rounds: 2);
        var ring = RingDocument.Of(_cluster.Ring);
        _cluster.Replace(Nodes[0]);
        var replaced = RingDocument.Of(_cluster.Ring);
        Tick();
        Decide(replaced with { Members = [ring.Members[0], .. replaced.Members], Removed = [] });
        var inGap = Tick();
        Tick();
        Decide(replaced);
        if (restarts) _cluster.Restart();
        var after = await _cluster.Round("b", rounds: 3);

        Assert.Equal((true, false, true), (IsListed(before), IsListed(inGap), IsListed(after)));
        Assert.NotEmpty((await Restore(inGap, acceptsRisk: true)).Doubts);
    }

    [Fact]
    public async Task A_restarted_follower_does_not_judge_a_gap_by_a_later_ring()
    {
        await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = Nodes[1].IsAway = true;
        var inGap = await _cluster.Round("b");
        _cluster.Restart();
        Tick();
        var ring = RingDocument.Of(_cluster.Ring);
        NodeId[] owners = [.. ring.Owners.Select(_ => Nodes[2].Id)];
        NodeId[] removed = [Nodes[0].Id, Nodes[1].Id];
        Decide(ring with { Members = [ring.Members[2]], Owners = owners, NextOwners = owners, Removed = removed });
        var after = await _cluster.Round("c", rounds: 2);

        Assert.Equal((false, true), (IsListed(inGap), IsListed(after)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replica_that_was_incomplete_between_two_rounds_does_not_count_for_that_time(bool isLog)
    {
        await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = true;
        Tick();
        SetComplete(Nodes[1], isLog, isComplete: false);
        var inGap = Tick();
        Tick();
        SetComplete(Nodes[1], isLog, isComplete: true);
        var after = await _cluster.Round("b", rounds: 2);
        Assert.Equal((false, true), (IsListed(inGap), IsListed(after)));

        _cluster.Restart();
        Nodes[0].IsAway = false;
        await _cluster.Round("c");
        Assert.Single(_cluster.Stored.Intervals);
        Assert.Empty((await Restore(inGap)).Doubts);
    }

    [Fact]
    public async Task A_log_that_is_being_copied_at_the_base_does_not_count()
    {
        SetComplete(Nodes[1], isLog: true, isComplete: false);
        await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = true;
        Assert.False(IsListed(await _cluster.Round("b")));
    }

    [Fact]
    public async Task A_time_is_withdrawn_if_a_returning_node_had_a_ring_that_the_logs_do_not_cover()
    {
        await _cluster.Round("a", rounds: 2);
        SetComplete(Nodes[0], isLog: false, isComplete: false);
        Nodes[0].IsAway = true;
        var listed = await _cluster.Round("b");
        var known = _cluster.Ring;
        Tick();
        _cluster.Admit(Nodes[0]);
        var newer = _cluster.Ring;
        _cluster.Decide(known, []);
        var doubtful = await _cluster.Round("c");
        Assert.True(IsListed(doubtful));

        _cluster.Decide(newer, []);
        Nodes[0].IsAway = false;
        await _cluster.Round("d");
        Assert.Equal((true, false), (IsListed(listed), IsListed(doubtful)));
    }

    [Fact]
    public async Task A_base_of_one_node_with_a_wrong_clock_does_not_stand_for_an_earlier_time()
    {
        await _cluster.Round("a", rounds: 2);
        var early = await _cluster.Round("b");
        _cluster.Time.Advance(TimeSpan.FromDays(1));
        Nodes[0].IsAway = Nodes[1].IsAway = true;
        Nodes[2].Skew = TimeSpan.FromDays(-2);
        var late = await _cluster.Round("c");
        Assert.Equal(late, _cluster.Folder.Read().Cut?.Time);

        Nodes[0].IsAway = Nodes[1].IsAway = false;
        await _cluster.Round("d");
        Assert.Equal("b b b", _cluster.ValuesAt(early));
    }

    [Fact]
    public async Task A_cut_that_one_node_has_sealed_alone_does_not_hide_the_earlier_writes_of_the_others()
    {
        await _cluster.Round("a", rounds: 2);
        Nodes[0].Skew = TimeSpan.FromHours(1);
        Tick();
        Nodes[1].Data.Marks.Adopt(Nodes[0].Data.Marks.Stamp());
        Nodes[2].IsAway = true;
        _cluster.Put("b");
        var written = Nodes[1].Data.Marks.Stamp();
        var time = Tick();
        Nodes[0].Skew = TimeSpan.Zero;
        Nodes[0].IsAway = true;
        Nodes[1].IsAway = true;
        Nodes[2].IsAway = false;
        await _cluster.Round("c");
        Nodes[0].IsAway = Nodes[1].IsAway = false;
        await _cluster.Round("d");

        Assert.InRange(ChosenCut.Of(_cluster.Folder, _cluster.Stored, time).Stamp, written, written + 2_000_000);
    }

    [Fact]
    public async Task A_node_that_restarts_and_then_refuses_the_password_is_reported_once_for_each_cause()
    {
        await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = true;
        await _cluster.Round("b", rounds: 2);
        Nodes[0].BeforeCall = () => throw new NodeUnavailableException("It does not accept the password.");
        await _cluster.Round("c", rounds: 2);

        Assert.Single(_cluster.Messages, message => message.EndsWith("It is switched off.", StringComparison.Ordinal));
        Assert.Single(_cluster.Messages, message => message.EndsWith("accept the password.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_new_node_gets_its_base_at_once_although_the_bases_of_another_keep_failing()
    {
        var calls = 0;
        Nodes[0].BeforeCall = () => ++calls == 3 ? throw new NodeUnavailableException("Its disk is full.") : Task.CompletedTask;
        for (var round = 0; round < 20; round++)
        {
            calls = 0;
            await _cluster.Round("a");
        }
        Assert.Null(_cluster.Stored.OpenRunOf(Nodes[0].Id));
        _cluster.Replace(Nodes[1]);
        await _cluster.Round("b");
        Assert.NotNull(_cluster.Stored.OpenRunOf(Nodes[3].Id));
    }

    [Fact]
    public async Task A_catalog_of_an_earlier_release_keeps_its_times_and_is_continued_without_a_gap()
    {
        var first = await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = true;
        await _cluster.Round("b", rounds: 2);
        var stored = JsonSerializer.SerializeToNode(_cluster.Stored, BackupJson.Options)!.AsObject();
        stored.Remove("history");
        foreach (var run in stored["runs"]!.AsArray()) run!.AsObject().Remove("states");
        _cluster.Writer.Commit(_ => stored.Deserialize<Catalog>(BackupJson.Options)!);
        _cluster.Restart();
        Tick();
        Decide(RingDocument.Of(_cluster.Ring));
        await _cluster.Round("c");
        Nodes[0].IsAway = false;
        var last = await _cluster.Round("d");

        Assert.Single(_cluster.Stored.Intervals);
        Assert.Equal(("a a a", "d d d"), (_cluster.ValuesAt(first), _cluster.ValuesAt(last)));
    }

    [Fact]
    public async Task The_catalog_does_not_grow_with_the_rounds_and_rings_while_a_node_is_away()
    {
        await _cluster.Round("a", rounds: 2);
        Nodes[0].IsAway = true;
        var before = SizeWithoutChunks();
        for (var i = 0; i < 10; i++)
        {
            Decide(RingDocument.Of(_cluster.Ring));
            await _cluster.Round("b");
        }
        await _cluster.Round("c", rounds: 100);
        Assert.InRange(SizeWithoutChunks() - before, 0, 8_000);

        int SizeWithoutChunks() => ManifestFile.Write(_cluster.Stored with { Chunks = [] }).Length;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task After_any_faults_a_restore_accepts_each_listed_time_and_the_present_is_listed(int seed)
    {
        var random = new Random(seed);
        List<DateTimeOffset> times = [await _cluster.Round("a", rounds: 2)];
        for (var step = 0; step < 40; step++)
        {
            var members = Nodes.FindAll(one => _cluster.Ring.Contains(one.Id));
            var node = members[random.Next(members.Count)];
            Tick();
            switch (random.Next(12))
            {
                case < 2: node.IsAway = !node.IsAway; break;
                case < 6: SetComplete(node, isLog: random.Next(2) == 0, isComplete: random.Next(3) > 0); break;
                case 6: _cluster.Replace(node); break;
                case 7: node.Checkpoints.Log.Drop(_cluster.Stored.Reader!); break;
                case 8: _cluster.Restart(); break;
                default: await _cluster.Round("b"); break;
            }
            times.Add(Tick());
        }
        foreach (var node in Nodes.Where(one => _cluster.Ring.Contains(one.Id)))
        {
            node.IsAway = false;
            SetComplete(node, isLog: false, isComplete: true);
            SetComplete(node, isLog: true, isComplete: true);
        }
        Decide(RingDocument.Of(_cluster.Ring));
        _cluster.Restart();

        Assert.True(IsListed(await _cluster.Round("c", rounds: 3)));
        foreach (var time in times.Where(IsListed)) Assert.Empty((await Restore(time)).Doubts);
    }

    [Fact]
    public async Task Damage_takes_away_exactly_the_times_at_which_a_bucket_had_its_only_copy_on_that_node()
    {
        var single = new BucketChange.Create(
            BucketName.Create("single"), BucketPolicy.Siblings, Quorum.OfMajorities(1, sloppy: false));
        var before = await _cluster.Round("a", rounds: 2);
        Change(single);
        var withBucket = await _cluster.Round("b");
        Change(new BucketChange.Drop(single.Name));
        var after = await _cluster.Round("c");
        await _cluster.Round("d", rounds: 40);
        Assert.True(_cluster.Stored.History!.Settled > ChosenCut.Of(_cluster.Folder, _cluster.Stored, after).Stamp);

        LoseFilesOf(Nodes[0]);

        await AssertVerdict(before, isIntact: true);
        await AssertVerdict(withBucket, isIntact: false);
        await AssertVerdict(after, isIntact: true);
    }

    [Fact]
    public async Task A_replica_that_has_become_complete_since_the_base_stands_in_for_a_damaged_one()
    {
        SetComplete(Nodes[1], isLog: false, isComplete: false);
        var before = await _cluster.Round("a", rounds: 2);
        Tick();
        SetComplete(Nodes[1], isLog: false, isComplete: true);
        var after = await _cluster.Round("b");
        await _cluster.Round("c", rounds: 40);

        LoseFilesOf(Nodes[0]);

        await AssertVerdict(before, isIntact: false);
        await AssertVerdict(after, isIntact: true);
    }

    [Fact]
    public async Task The_catalog_keeps_a_limited_number_of_old_states()
    {
        await _cluster.Round("a", rounds: 2);
        for (var i = 0; i < 2_100; i++)
        {
            _cluster.Time.Advance(TimeSpan.FromMilliseconds(10));
            SetComplete(Nodes[1], isLog: false, isComplete: i % 2 == 1);
        }
        await _cluster.Round("b", rounds: 40);

        Assert.InRange(_cluster.Stored.Runs.Sum(run => run.States.Count), 2_000, 2_003);
    }

    [Fact]
    public async Task The_catalog_keeps_a_limited_number_of_whole_rings()
    {
        await _cluster.Round("a", rounds: 2);
        for (var i = 0; i < 50; i++) Change(new BucketChange.Empty(BucketName.Default));
        await _cluster.Round("b", rounds: 40);

        Assert.InRange(RingStep.Pack(_cluster.Stored.History!.Rings).Count(step => step.Ring is not null), 32, 33);
    }

    private static void SetComplete(Machine node, bool isLog, bool isComplete)
    {
        var log = new LogState(RingEpoch.First) { Applied = new LogPosition(1, 1), CopyFrom = isComplete ? null : [] };
        if (isLog) node.Data.Store.Put(new LogKeys(Partition).State, log.Encode().Span);
        else node.Data.Store.Put(DataKeys.Meta(Partition), ReplicaMetaCodec.Write(ReplicaMeta.New with { IsWhole = isComplete }));
    }

    private void Decide(RingDocument ring) =>
        _cluster.Decide((ring with { Epoch = _cluster.Ring.Epoch.Next() }).ToRing(), Nodes.Where(node => !node.IsAway));

    private void Change(BucketChange change)
    {
        Tick();
        Assert.Null(RingSteps.ChangeBucket(_cluster.Ring, change, out var next));
        _cluster.Decide(next!, Nodes);
    }

    private void LoseFilesOf(Machine node)
    {
        var files = _cluster.Folder.Read().Files.Where(file => file.Node == node.Id);
        foreach (var file in files) _cluster.Disk.Delete(_cluster.Folder.PathOf(file));
    }

    /// <summary>Asserts that the list and a restore agree.</summary>
    private async Task AssertVerdict(DateTimeOffset time, bool isIntact)
    {
        var catalog = _cluster.Stored;
        var times = CheckedTimes.Of(catalog, new ArchiveCheck(_cluster.Folder).Run(catalog, catalog.FirstPage));

        Assert.Equal(isIntact, (await Restore(time)).Doubts.Count == 0);
        Assert.True(isIntact == times.Intact.Any(one => one.From.Time <= time && time <= one.To.Time), $"{time:T} in the list");
    }

    private DateTimeOffset Tick()
    {
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        return _cluster.Time.GetUtcNow();
    }

    private bool IsListed(DateTimeOffset time) =>
        _cluster.Stored.Intervals.Any(one => one.From.Time <= time && time <= one.To.Time);

    private async Task<BackupManifest> Restore(DateTimeOffset time, bool acceptsRisk = false)
    {
        var cut = ChosenCut.Of(_cluster.Folder, _cluster.Stored, time, acceptsRisk);
        var options = new ReplayOptions(new MemoryFileSystem(), "/scratch") { IsSingleThreaded = true };
        using var saved = await CutReplay.Run(_cluster.Folder, cut, options, CancellationToken.None);
        return saved.Manifest;
    }
}
