using KvStore.Data;
using KvStore.Releases;
using KvStore.Storage;

namespace KvStore.Compatibility;

/// <summary>The data of an earlier release's nodes, some killed and one stopped gracefully, opens intact and unchanged.</summary>
public sealed class StoredDataSpec : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("kv-stored-").FullName;

    public static IEnumerable<object[]> Nodes =>
        from cluster in StoredCluster.All
        from node in Enumerable.Range(1, cluster.Nodes)
        select new object[] { cluster.Release, node };

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [MemberData(nameof(Nodes))]
    public void A_node_s_data_is_dumped_as_its_own_release_dumped_it(string release, int node)
    {
        var stored = StoredCluster.Of(release);
        stored.UnpackTo(_directory);
        Assert.Equal(WithoutStrongData(stored.DumpOf(node)), Dump(node));
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public void Logs_of_an_earlier_release_are_recovered_without_damage_or_loss(string release, int node)
    {
        var stored = StoredCluster.Of(release);
        stored.UnpackTo(_directory);
        using (var store = LsmStore.Open(DataOf(node), new EngineOptions { CreateIfMissing = false, ReserveBytes = 0 }))
        {
            store.Flush();
            Assert.Empty(store.Verify());
        }
        Assert.Equal(WithoutStrongData(stored.DumpOf(node)), Dump(node));
    }

    /// <summary>Strong data has no clock. Only the kv command prints it, so its StrongDumpSpec compares those lines.</summary>
    private static string WithoutStrongData(string dump) =>
        string.Join('\n', dump.Split('\n').Where(line => line.Split('\t') is not [_, _, _, "", ..]));

    private string DataOf(int node) => Path.Combine(_directory, $"{node}", "data");

    private string Dump(int node)
    {
        using var text = new StringWriter();
        text.WriteLine(DataSetDump.Header);
        DataSetDump.Write(DataOf(node), text);
        return text.ToString();
    }
}
