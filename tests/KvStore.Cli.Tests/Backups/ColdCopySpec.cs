using KvStore.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>A continuous backup of a cluster whose nodes all go back to a cold copy, and so use epochs again.</summary>
public sealed class ColdCopySpec : IAsyncLifetime, IDisposable
{
    private readonly FollowedCluster _cluster = new();
    private List<(NodeId Node, MemoryFileSystem Files)> _copy = [];
    private Ring _copiedRing = null!;

    public async Task InitializeAsync()
    {
        _cluster.Options = _cluster.Options with { EventsIn = LogEvents.In };
        _cluster.Restart();
        await _cluster.Round("a", rounds: 2);
        _copy = [.. _cluster.Nodes.Select(node => (node.Id, node.Files.Clone()))];
        _copiedRing = _cluster.Ring;
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_flush_is_listed_once_although_a_discarded_one_had_its_epoch()
    {
        await Flush();
        await PutCopyBack();
        var restoredAt = _cluster.Time.GetUtcNow();

        await Flush();

        Assert.Equal([false, true], _cluster.Stored.Events.Select(one => one.Time >= restoredAt));
    }

    [Fact]
    public async Task A_node_that_was_removed_after_the_copy_is_followed_again()
    {
        _cluster.Replace(_cluster.Nodes[0]);
        await _cluster.Round("b", rounds: 3);
        await PutCopyBack();

        _cluster.Nodes[1].IsAway = true;
        var time = await _cluster.Round("d", rounds: 2);

        Assert.Equal("d d", _cluster.ValuesAt(time));
    }

    [Fact]
    public async Task A_time_is_not_judged_by_a_discarded_ring_of_its_epoch()
    {
        _cluster.Replace(_cluster.Nodes[0]);
        var discarded = await _cluster.Round("b", rounds: 3);
        await PutCopyBack();
        _cluster.Restart();

        await Flush();
        _cluster.Nodes[1].IsAway = true;
        var time = await _cluster.Round("d", rounds: 2);

        Assert.Equal("d d", _cluster.ValuesAt(time));
        Assert.Equal("b b b", _cluster.ValuesAt(discarded));
    }

    private async Task Flush()
    {
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(RingSteps.ChangeBucket(_cluster.Ring, new BucketChange.Empty(BucketName.Default), out var emptied));
        _cluster.Decide(emptied!, _cluster.Nodes);
        await _cluster.Round("flushed", rounds: 2);
    }

    private async Task PutCopyBack()
    {
        foreach (var node in _cluster.Nodes) node.Dispose();
        _cluster.Nodes.Clear();
        _cluster.Time.Advance(TimeSpan.FromMinutes(1));
        _cluster.Decide(_copiedRing, informed: []);
        _cluster.Nodes.AddRange(_copy.Select(one => new FollowedCluster.Machine(_cluster, one.Node, one.Files)));
        await _cluster.Round("c", rounds: 3);
    }
}
