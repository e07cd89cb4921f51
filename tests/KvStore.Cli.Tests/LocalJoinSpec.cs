using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli;

/// <summary>The end of a kv join that has failed, or was cancelled.</summary>
public sealed class LocalJoinSpec : IDisposable
{
    private static readonly RingResponse Unaware = new(
        "cluster", "1.1", Level: 7, Partitions: 256, Replicas: 3, Changing: false, Advice: null, Proposing: false, Moving: 0,
        Waiting: 0, Moved: 0, Staged: [], Newcomers: [], Members: [], Removed: [], Owners: null);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private readonly ClusterDirectory _directory;
    private readonly ClusterLayout _layout;
    private readonly LocalNode _node;

    public LocalJoinSpec()
    {
        _directory = ClusterDirectory.At(_folder);
        _layout = ClusterLayout.New(nodes: 3, portOffset: 0, hasTls: false).WithJoiningNode("127.0.0.1:1", out _node, site: null);
        Directory.CreateDirectory(_directory.NodeFolder(_node));
        _directory.Save(_layout);
    }

    private RingResponse Committed => Unaware with
    {
        Members = [new(_node.Id, "", "", Weight: 1, "up", Owns: 192, WillOwn: 192, Reachable: true, Redis: null, Http: null)],
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_join_that_was_committed_between_two_polls_is_noticed() =>
        Assert.Equal(new LocalJoin(_node, IsMember: true), LocalJoin.In(Committed, _node));

    [Fact]
    public async Task A_node_that_the_cluster_does_not_know_is_deleted()
    {
        await LocalJoin.Withdraw(_directory, _layout, _node, () => Task.FromResult(Unaware));

        Assert.False(Directory.Exists(_directory.NodeFolder(_node)));
        Assert.Equal(3, _directory.Load()!.Nodes.Count);
    }

    [Fact]
    public Task A_member_keeps_its_files() => AssertKept(Task.FromResult(Committed));

    [Fact]
    public Task A_node_whose_join_is_staged_keeps_its_files() =>
        AssertKept(Task.FromResult(Unaware with { Newcomers = [new(_node.Id, "", Replaces: "")] }));

    [Fact]
    public Task A_node_keeps_its_files_if_the_cluster_cannot_be_asked() =>
        AssertKept(Task.FromException<RingResponse>(new CliException(ExitCode.NothingThere, "no node responds")));

    private async Task AssertKept(Task<RingResponse> ring)
    {
        var kept = await Assert.ThrowsAsync<CliException>(() => LocalJoin.Withdraw(_directory, _layout, _node, () => ring));

        Assert.Equal(ExitCode.Unknown, kept.ExitCode);
        Assert.True(Directory.Exists(_directory.NodeFolder(_node)));
        Assert.Equal(4, _directory.Load()!.Nodes.Count);
    }
}
