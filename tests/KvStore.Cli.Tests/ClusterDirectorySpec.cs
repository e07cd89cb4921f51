using KvStore.Cli.LocalCluster;
using KvStore.Cli.Membership;
using KvStore.Transport.Processes;

namespace KvStore.Cli;

/// <summary>The folder of a cluster on this machine.</summary>
public sealed class ClusterDirectorySpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_failed_write_keeps_the_previous_cluster_description()
    {
        var directory = ClusterDirectory.At(_folder);
        directory.Save(ClusterLayout.New(nodes: 3, portOffset: 0, hasTls: false));

        // Simulates a full disk by occupying the name of the next file.
        var taken = Directory.CreateDirectory($"{_folder}/cluster.json.{Environment.ProcessId}");
        Assert.ThrowsAny<SystemException>(() => directory.Save(ClusterLayout.New(nodes: 1, portOffset: 0, hasTls: false)));
        taken.Delete();

        Assert.Equal(3, directory.Load()!.Nodes.Count);
        directory.Save(ClusterLayout.New(nodes: 1, portOffset: 0, hasTls: false));
        Assert.Equal([$"{_folder}/cluster.json"], Directory.GetFileSystemEntries(_folder, "cluster.json*"));
    }

    [Fact]
    public async Task A_join_is_refused_while_another_one_is_starting_its_node()
    {
        var directory = ClusterDirectory.At(_folder);
        var layout = ClusterLayout.New(nodes: 3, portOffset: 0, hasTls: false);
        using var other = directory.ClaimNextNode();

        var refusal = await Assert.ThrowsAsync<CliException>(
            () => LocalJoin.Start(directory, layout, endpoint: null!, status: null!, site: null, default));

        Assert.StartsWith("another command is starting a new node", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Two commands each start a node. kv down would otherwise miss the first one.</summary>
    [Fact]
    public void A_save_keeps_a_running_process_that_another_command_has_recorded()
    {
        var directory = ClusterDirectory.At(_folder);
        var loaded = ClusterLayout.New(nodes: 3, portOffset: 0, hasTls: false);
        var process = ProcessIdentity.Of(Environment.ProcessId)!.Value;
        var joined = loaded.WithJoiningNode("127.0.0.1:1", out var fourth, site: null);
        directory.Save(joined.With(Running(loaded.Nodes[0])).With(Running(fourth)));

        directory.Save(loaded.With(Running(loaded.Nodes[1])));

        Assert.Equal([true, true, false, true], directory.Load()!.Nodes.Select(node => node.Process.IsRunning));

        LocalNode Running(LocalNode node) => node with { Pid = process.Pid, ProcessStarted = process.Started };
    }
}
