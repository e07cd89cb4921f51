using KvStore.Cli.Backups.Restore;

namespace KvStore.Cli.Backups;

public sealed class LatestCutSpec : IDisposable
{
    private readonly FollowedCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    /// <summary>Nodes with full disks keep no logs, so the follower then makes only bases.</summary>
    [Fact]
    public async Task A_base_that_is_newer_than_all_restorable_times_is_restored_by_default()
    {
        await _cluster.Round("a", rounds: 2);
        var restorable = _cluster.Stored.Intervals;
        _cluster.Options = _cluster.Options with { BaseEvery = TimeSpan.FromSeconds(1) };
        _cluster.Restart();
        await _cluster.Round("b", rounds: 2);
        _cluster.Writer.Commit(catalog => catalog with { Intervals = restorable });

        var cut = RequestedCut.Of(_cluster.Folder, backup: null, at: null, acceptsRisk: false);

        Assert.Equal("b b b", FollowedCluster.ValuesOf(_cluster.Folder, cut.Plan));
    }
}
