using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Node;

namespace KvStore.Cli.Backups;

/// <summary>A follower notices damaged files, stops reporting the times that need them, and repairs its backup.</summary>
public sealed class DamagedArchiveSpec : IDisposable
{
    /// <summary>Enough for a check of idle object storage, and the round after its repair.</summary>
    private static readonly TimeSpan Check = TimeSpan.FromSeconds(140);

    private readonly MemoryObjects _objects = new();
    private readonly FollowedCluster _cluster;

    public DamagedArchiveSpec() => _cluster = new FollowedCluster(_objects);

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("files/", "delete", "it is missing")]
    [InlineData("files/", "archive", "it is in an archive storage class")]
    [InlineData("files/", "truncate", "it has 1 bytes")]
    [InlineData("files/", "overwrite", "its checksum is wrong")]
    [InlineData("backups/", "delete", "it is missing")]
    [InlineData("backups/", "overwrite", "it is not a manifest")]
    [InlineData("logs/", "delete", "it is missing")]
    [InlineData("logs/", "overwrite", "its checksum is wrong")]
    [InlineData("", "delete", "catalog.json was deleted")]
    public async Task Damage_is_reported_and_repaired(string prefix, string how, string words)
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Check);
        Damage(prefix, how);
        await _cluster.Idle(Check);
        var after = await _cluster.Round("b");

        Assert.Contains(_cluster.Messages, message => message.Contains(words, StringComparison.Ordinal));
        Assert.Equal("b b b", _cluster.ValuesAt(after));
        Assert.Equal(after, _cluster.Reported.RestorableThrough);
        Assert.Equal("a a a", _cluster.ValuesAt(_cluster.Reported.RestorableFrom!.Value));
        Assert.Single(_cluster.Messages, message => message.EndsWith("is complete", StringComparison.Ordinal)
            && !message.Contains(_cluster.Stored.Bases.First().Backup, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_chunk_that_is_replaced_by_one_of_equal_length_before_its_first_check_is_noticed()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Idle(Check);
        _objects.AfterPut = name =>
        {
            if (name.StartsWith("logs/", StringComparison.Ordinal)) _objects.All[name] = new byte[_objects.All[name].Length];
        };
        await _cluster.Round("b");
        _objects.AfterPut = null;
        await _cluster.Idle(Check);

        Assert.Contains(_cluster.Messages, message => message.Contains("its checksum is wrong", StringComparison.Ordinal));
        Assert.Equal("c c c", _cluster.ValuesAt(await _cluster.Round("c")));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("overwrite")]
    public async Task A_restarted_follower_does_not_continue_from_a_lost_base_even_after_a_single_backup(string how)
    {
        await _cluster.Round("a", rounds: 2);
        Damage("files/", how);
        await _cluster.BackUpOnce();
        _cluster.Restart();

        Assert.Equal("b b b", _cluster.ValuesAt(await _cluster.Round("b", rounds: 2)));
    }

    [Fact]
    public async Task Until_the_repair_succeeds_the_nodes_report_no_time_and_files_that_return_count_again()
    {
        await _cluster.Round("a", rounds: 2);
        _objects.BeforePut = RefuseFiles;
        Damage("files/", "archive");
        await _cluster.Idle(Check);

        Assert.Null(_cluster.Reported.RestorableThrough);
        Assert.NotNull(_cluster.Reported.LostAt);
        Assert.Empty(Listed().Intact);

        _objects.Archived.Clear();
        await _cluster.Idle(Check);
        Assert.Equal(_cluster.Stored.Intervals[0].From.Time, _cluster.Reported.RestorableFrom);
        Assert.Null(_cluster.Reported.LostAt);
    }

    [Fact]
    public async Task Lost_chunks_take_away_only_the_times_after_them_and_pruning_keeps_the_earlier_ones()
    {
        var intact = await _cluster.Round("a", rounds: 2);
        await _cluster.Round("b");
        foreach (var chunk in _cluster.Stored.Chunks.TakeLast(3)) _objects.Delete(chunk.Name);
        _objects.BeforePut = RefuseFiles;
        _cluster.Time.Advance(TimeSpan.FromDays(30));
        await _cluster.Round("c", rounds: 3);
        Assert.Equal(intact, _cluster.Reported.RestorableThrough);

        _objects.BeforePut = null;
        await _cluster.Idle(Check);
        var times = Listed();
        Assert.Equal(intact, times.Intact[0].To.Time);
        Assert.Equal(times.Intact[1].From, Assert.Single(times.Damaged).To);
        Assert.Equal("a a a", _cluster.ValuesAt(intact));
    }

    [Fact]
    public async Task The_loss_of_one_nodes_files_is_repaired_and_takes_no_time_away()
    {
        await _cluster.Round("a", rounds: 2);
        Damage($"files/{_cluster.Nodes[0].Id}", "delete");
        Assert.Empty(Listed().Damaged);
        await _cluster.Idle(Check);

        Assert.Equal(2, _cluster.Folder.Names().Count);
        Assert.Equal(_cluster.Stored.Intervals[0].From.Time, _cluster.Reported.RestorableFrom);
    }

    [Fact]
    public async Task The_loss_of_an_old_base_shortens_the_window_and_causes_no_base()
    {
        await _cluster.Round("a", rounds: 2);
        _cluster.Time.Advance(TimeSpan.FromDays(1));
        await _cluster.Round("b", rounds: 3);
        var names = _cluster.Folder.Names();
        _objects.Delete(BackupFolder.ManifestName(names[0]));
        await _cluster.Idle(Check);

        Assert.Equal(names, _cluster.Folder.Names());
        Assert.Equal(_cluster.Folder.Read().Cut?.Time, _cluster.Reported.RestorableFrom);
    }

    [Fact]
    public async Task A_follower_that_cannot_check_its_files_reports_no_later_time()
    {
        await _cluster.Round("a", rounds: 3);
        var known = _cluster.Reported.RestorableThrough;
        _objects.RefusesListings = true;
        _cluster.Restart();
        await _cluster.Round("b", rounds: 10);
        Assert.Equal(known, _cluster.Reported.RestorableThrough);
        Assert.Single(_cluster.Messages, message => message.Contains("cannot be checked", StringComparison.Ordinal));

        _objects.RefusesListings = false;
        await _cluster.Idle(TimeSpan.FromSeconds(20));
        Assert.Equal(await _cluster.Round("c"), _cluster.Reported.RestorableThrough);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_single_backup_uploads_archived_files_again(bool isQuick)
    {
        _cluster.Put("a");
        await _cluster.BackUpOnce();
        Damage("files/", "archive");
        _cluster.Options = new FollowOptions(_cluster.Options.Backup with { IsQuick = isQuick });
        var made = await _cluster.BackUpOnce();

        Assert.Empty(BackupVerification.Run(_cluster.Folder, [made.Manifest.Name]).Damaged);
    }

    [Fact]
    public void A_backup_without_its_files_counts_as_stalled_at_once()
    {
        var status = new BackupStatus("nightly", null, null, AgeSeconds: 3) { IsLost = true };

        Assert.True(status.IsStalled);
        Assert.Equal("Backup nightly has lost files, and has no restorable time.", status.Summary);
    }

    private static void RefuseFiles(string name)
    {
        if (name.StartsWith("files/", StringComparison.Ordinal)) throw new ArchiveUnavailableException("It is full.");
    }

    private CheckedTimes Listed() =>
        CheckedTimes.Of(_cluster.Stored, new ArchiveCheck(_cluster.Folder).Run(_cluster.Stored, _cluster.Stored.FirstPage));

    private void Damage(string prefix, string how)
    {
        foreach (var (name, bytes) in _objects.All.Where(one => one.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList())
        {
            if (how == "delete") _objects.Delete(name);
            else if (how == "archive") _objects.Archived[name] = true;
            else _objects.Put(name, new byte[how == "truncate" ? 1 : bytes.Length]);
        }
    }
}
