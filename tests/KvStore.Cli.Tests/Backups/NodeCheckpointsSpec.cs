using KvStore.Backups.Full;

namespace KvStore.Cli.Backups;

/// <summary>Checkpoints do not fill a node's disk.</summary>
public sealed class NodeCheckpointsSpec : IDisposable
{
    private readonly DiskCluster _cluster = new(1);

    private DiskCluster.Node Node => _cluster.Nodes[0];

    private string Folder => $"{Node.Path}/checkpoints";

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void An_unused_checkpoint_is_deleted_when_its_lease_ends()
    {
        var used = Take("used");
        _ = Take("abandoned");
        _cluster.Time.Advance(NodeCheckpoints.Lease / 2);
        Assert.NotNull(Node.Checkpoints.Renew(used.Id));
        _cluster.Time.Advance(NodeCheckpoints.Lease / 2);
        Assert.Equal([$"{Folder}/{used.Id}"], Directory.GetDirectories(Folder));
        _cluster.Time.Advance(NodeCheckpoints.Lease / 2);
        Assert.False(Directory.Exists(Folder));
        Assert.Null(Node.Checkpoints.Renew(used.Id));
    }

    [Fact]
    public void Checkpoints_are_limited_in_number_and_a_repeated_request_replaces_its_own()
    {
        for (var holder = 0; holder < NodeCheckpoints.Most; holder++) Take($"{holder}");
        Assert.Throws<BackupException>(() => Take("another"));
        Take("0");
        Assert.Equal(NodeCheckpoints.Most, Directory.GetDirectories(Folder).Length);
    }

    [Fact]
    public void A_start_deletes_old_checkpoints_and_nothing_else()
    {
        Take("killed");
        Directory.CreateDirectory($"{Folder}/my-own");
        using var restarted = new NodeCheckpoints(Node.Data, Node.Path, () => _cluster.Ring, _cluster.Time);
        Assert.Equal([$"{Folder}/my-own"], Directory.GetDirectories(Folder));
    }

    [Fact]
    public void Checkpoint_files_survive_a_compaction_and_no_other_file_is_served()
    {
        var taken = Take("backup");
        Node.Put("k", "v");
        Node.Data.Store.Compact();
        Assert.All(
            taken.Files, file => Assert.Equal(file.Bytes, new FileInfo(Node.Checkpoints.PathOf(taken.Id, file.Name)!).Length));
        Assert.Null(Node.Checkpoints.PathOf(taken.Id, "../../CURRENT"));
        Assert.Null(Node.Checkpoints.PathOf("..", "CURRENT"));
    }

    [Fact]
    public void A_hint_that_counted_toward_no_quorum_needs_no_checkpoint()
    {
        Node.KeepFor(Node, "k", "v", counts: false);
        Assert.Null(Node.Checkpoints.Take("backup", onlyForHints: true));
    }

    private Checkpoint Take(string holder) => Node.Checkpoints.Take(holder, onlyForHints: false)!;
}
