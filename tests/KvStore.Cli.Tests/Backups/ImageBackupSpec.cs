using KvStore.Backups.Continuous;
using KvStore.Backups.Restore;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Data.Tests;
using KvStore.Node.Restoring;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>A continuous backup stays whole while a node replaces a key range with an image.</summary>
public sealed class ImageBackupSpec : IDisposable
{
    /// <summary>The image then needs three chunks.</summary>
    private const int Values = 1000;

    /// <summary>A follower finds a rewritten object by comparing two listings.</summary>
    private static readonly TimeSpan UntilNextCheck = TimeSpan.FromSeconds(140);

    private static readonly (byte[] Begin, byte[] End) Range = DataKeys.RowsOf(new PartitionId(1));

    private readonly ImageSource _source = new(Range.Begin, Range.End);
    private readonly MemoryObjects _objects = new();
    private FollowedCluster _cluster = null!;

    private FollowedCluster.Machine Receiver => _cluster.Nodes[0];

    private LogRun Run => _cluster.Stored.OpenRunOf(Receiver.Id)!;

    public void Dispose()
    {
        _cluster.Dispose();
        _source.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Both_kinds_of_restore_have_the_range_as_it_was_at_each_time(bool isObjectStorage)
    {
        await Begin(isObjectStorage);
        var image = _source.WriteHistory();
        _source.Put(Receiver.Data.Store, "logged", "old");
        var before = await _cluster.Round("before");
        _source.Put(Receiver.Data.Store, "unsealed", "old");
        Replace();
        var between = await _cluster.Round("between");
        _source.Put(Receiver.Data.Store, "overwritten", "later");
        Receiver.Data.Store.Delete(_source.KeyOf("kept"));
        var after = await _cluster.Round("after");

        await AssertRestores("local=old logged=old", before);
        await AssertRestores(image, between);
        await AssertRestores("overwritten=later", after);
        AssertWhole();
    }

    [Fact]
    public async Task An_image_removes_the_keys_that_it_lacks()
    {
        await Begin();
        Replace();
        await AssertRestores("", await _cluster.Round("empty"));
        _source.Put(Receiver.Data.Store, "logged", "old");
        var image = _source.WriteHistory();
        Replace();
        await AssertRestores(image, await _cluster.Round("full"));
        AssertWhole();
    }

    [Fact]
    public async Task A_large_image_is_copied_in_chunks_across_restarts_of_the_follower_and_of_the_node()
    {
        await Begin();
        _source.Fill(Values);
        Replace();
        await CopyOneChunk();
        var offset = Run.Head.ImageOffset;
        Assert.InRange(offset, 1, LogCopier.ChunkBytes);

        _cluster.Restart();
        var crashed = Receiver;
        var disk = crashed.Files.AfterCrash(new CrashPlan(0, 512, 1));
        crashed.Dispose();
        _cluster.Nodes[0] = new FollowedCluster.Machine(_cluster, crashed.Id, disk);
        var time = await _cluster.Round("after", rounds: 2);

        await AssertRestores($"+{Values}", time);
        AssertWhole();
        Assert.All(_cluster.Stored.Chunks, chunk => Assert.InRange(chunk.Bytes, 1, LogCopier.ChunkBytes + 4096));
        Assert.InRange(Run.ImageBytesSinceBase, Values * 10_000, Values * 10_500);
        Assert.DoesNotContain(Receiver.Files.List("/data"), name => name.EndsWith(".imported", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_image_is_copied_again_if_release_0_4_0_has_dropped_its_offset()
    {
        await Begin();
        _source.Fill(Values);
        Replace();
        await CopyOneChunk();
        _cluster.Writer.Commit(catalog => catalog with
        {
            Runs = [.. catalog.Runs.Select(run => run with { Head = run.Head with { ImageOffset = 0 } })],
        });

        await AssertRestores($"+{Values}", await _cluster.Round("after"));
    }

    [Fact]
    public async Task An_image_counts_as_a_part_of_the_base_and_not_as_log()
    {
        await Begin(minLogBytes: 100_000);
        _source.Fill(Values);
        Replace();
        var value = new byte[700_000];
        new Random(1).NextBytes(value);
        Receiver.Data.Store.Put("x"u8, value);
        await _cluster.Round("below a tenth", rounds: 2);
        AssertWhole();

        Receiver.Data.Store.Put("x"u8, value);
        await _cluster.Round("above a tenth", rounds: 2);
        Assert.Equal(2, Run.Bases.Count);
        Assert.Equal(0, Run.ImageBytesSinceBase);
    }

    [Fact]
    public async Task An_image_that_directly_follows_a_checkpoint_is_in_the_backup_and_in_the_run()
    {
        await Begin();
        _source.Fill(Values);
        _cluster.Time.Advance(TimeSpan.FromDays(1));
        Receiver.Data.Store.Delete(_source.KeyOf("local"));
        var flushes = Receiver.Data.Store.Statistics().Flushes;
        var isReplaced = false;
        Receiver.BeforeCall = () =>
        {
            var hasCheckpoint = Receiver.Data.Store.Statistics().Flushes > flushes;
            if (hasCheckpoint && !isReplaced) _source.ReplaceIn(Receiver.Data.Store);
            isReplaced |= hasCheckpoint;
            return Task.CompletedTask;
        };
        var time = await _cluster.Round("v", rounds: 3);

        var newest = _cluster.Folder.Read(Run.Bases[^1].Backup);
        Assert.InRange(newest.Copies[0].Log!.Chunks.Count, 3, 4);
        Assert.Equal($"+{Values}", await RestoreLogically(CutPlan.Of(newest).Nodes[0], newest.Cut!.Value.Stamp));
        await AssertRestores($"+{Values}", time);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_part_of_an_image_is_reported_is_not_restored_and_causes_a_base(bool isDeleted)
    {
        await Begin();
        _source.Fill(Values);
        Replace();
        var time = await _cluster.Round("v");
        var part = _cluster.Stored.Chunks.Where(chunk => chunk.ImageBytes > 0).ElementAt(1);
        await _cluster.Idle(UntilNextCheck);
        if (isDeleted) _objects.Delete(part.Name);
        else _objects.Put(part.Name, new byte[part.Bytes]);

        var damaged = Assert.Single(ArchiveVerification.Run(_cluster.Folder).Damaged);
        Assert.EndsWith(part.Name, damaged.Path, StringComparison.Ordinal);
        var cut = ChosenCut.Of(_cluster.Folder, _cluster.Stored, time);
        await Assert.ThrowsAsync<StorageException>(() => RestoreLogically(cut.Plan.Nodes[0], cut.Stamp));
        Assert.Equal(2, (await PhysicalSurvey.Run(_cluster.Folder, cut, Scratch(), CancellationToken.None)).Copies.Count);

        await _cluster.Idle(UntilNextCheck);
        Assert.Equal(2, Run.Bases.Count);
        await AssertRestores($"+{Values}", await _cluster.Round("repaired"));
    }

    [Fact]
    public async Task An_image_is_pruned_with_the_log_around_it()
    {
        await Begin();
        _source.Fill(Values);
        Replace();
        await _cluster.Round("v");
        var parts = _cluster.Stored.Chunks.Where(chunk => chunk.ImageBytes > 0).Select(chunk => chunk.Name).ToList();
        Assert.Equal(3, parts.Count(_objects.All.ContainsKey));

        for (var round = 0; round < 3; round++)
        {
            _cluster.Time.Advance(FollowOptions.DefaultKeep);
            await _cluster.Round("later", rounds: 4);
        }

        Assert.DoesNotContain(parts, _objects.All.ContainsKey);
        await AssertRestores($"+{Values}", await _cluster.Round("last"));
    }

    private static ReplayOptions Scratch()
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory("/scratch");
        return new ReplayOptions(files, "/scratch");
    }

    private async Task Begin(bool isObjectStorage = true, long? minLogBytes = null)
    {
        _cluster = new FollowedCluster(isObjectStorage ? _objects : null);
        _cluster.Options = _cluster.Options with { MinLogBytes = minLogBytes ?? _cluster.Options.MinLogBytes };
        _cluster.Restart();
        _cluster.Decide(_cluster.Ring.Next(), _cluster.Nodes);
        _source.Put(Receiver.Data.Store, "local", "old");
        await _cluster.Round("base", rounds: 2);
    }

    private void Replace()
    {
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        _source.ReplaceIn(Receiver.Data.Store);
    }

    /// <summary>Runs a round in which the receiver fails after its first large chunk.</summary>
    private async Task CopyOneChunk()
    {
        _objects.BeforePut = name =>
        {
            Receiver.IsAway |= name.Contains($"-{Receiver.Id.Short()}-", StringComparison.Ordinal);
        };
        await _cluster.Round("interrupted");
        _objects.BeforePut = null;
        Receiver.IsAway = false;
    }

    private void AssertWhole()
    {
        Assert.Single(_cluster.Stored.Intervals);
        Assert.Single(_cluster.Folder.Names());
        Assert.Equal(3, _cluster.Stored.Runs.Count);
        Assert.Empty(ArchiveVerification.Run(_cluster.Folder).Damaged);
    }

    private async Task AssertRestores(string expected, DateTimeOffset time)
    {
        var cut = ChosenCut.Of(_cluster.Folder, _cluster.Stored, time);
        var node = cut.Plan.Nodes.Single(one => one.Base.Node == Receiver.Id);
        Assert.Equal(expected, await RestoreLogically(node, cut.Stamp));

        var survey = await PhysicalSurvey.Run(_cluster.Folder, cut, Scratch(), CancellationToken.None);
        var engine = new EngineOptions { FileSystem = new MemoryFileSystem(), MemtableBytes = 64 << 10, ReserveBytes = 0 };
        var restore = new DirectoryRestore(_cluster.Folder, survey.PlanAt(["a:1", "b:1", "c:1"]), "/restored", engine);
        await restore.Run(node, dataSet: 2, CancellationToken.None);
        using var store = LsmStore.Open("/restored", engine);
        Assert.Equal(expected, _source.Describe(store));
    }

    private async Task<string> RestoreLogically(NodeHistory node, long stamp)
    {
        var replay = new NodeReplay(_cluster.Folder, node, "/scratch/0", Scratch());
        await replay.Run(stamp, _ => { }, CancellationToken.None);
        using var store = replay.Open();
        return _source.Describe(store);
    }
}
