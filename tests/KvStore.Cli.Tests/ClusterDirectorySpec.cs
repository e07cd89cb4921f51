using KvStore.Cli.LocalCluster;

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
        Assert.Equal([$"{_folder}/cluster.json"], Directory.GetFileSystemEntries(_folder));
    }
}
