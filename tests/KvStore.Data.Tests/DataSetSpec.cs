using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>Tests opening and closing a node's data, and the state that crashes leave.</summary>
public sealed class DataSetSpec
{
    private const string Directory = "/data";
    private static readonly NodeId Fresh = new(1, 1);
    private static readonly NodeId Other = new(2, 2);
    private static readonly ClusterId Cluster = new(3, 3);
    private MemoryFileSystem _files = new();

    [Fact]
    public void An_empty_directory_becomes_the_data_of_the_fresh_id_and_keeps_it()
    {
        using (var first = Open())
            Assert.Equal(
                (Fresh, ClusterId.None, 1u, false),
                (first.Identity.Node, first.Identity.Cluster, first.StartNumber, first.IsUnbroken));
        using var second = DataSet.Open(Directory, Options(), NodeId.None, fresh: Other, freshBits: 8);
        Assert.Equal(
            (Fresh, 7ul, 2u, false), (second.Identity.Node, second.Identity.DataSet, second.StartNumber, second.IsUnbroken));
    }

    [Fact]
    public void Only_the_first_start_after_a_clean_stop_counts_as_clean()
    {
        using (var first = Open()) first.MarkCleanStop();
        using (var second = Open()) Assert.True(second.IsUnbroken);
        using var third = Open();
        Assert.False(third.IsUnbroken);
    }

    [Fact]
    public void After_a_power_cut_no_start_number_is_reused_and_no_start_counts_as_clean()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            _files = new MemoryFileSystem();
            using (var first = Open()) first.MarkCleanStop();
            var second = Open();
            _files = _files.AfterCrash(new CrashPlan(seed / 20.0, 512, seed));
            using var third = Open();
            Assert.Equal((3u, false), (third.StartNumber, third.IsUnbroken));
            second.Dispose();
        }
    }

    [Fact]
    public void A_clean_stop_survives_the_power_cut_after_it()
    {
        var first = Open();
        first.MarkCleanStop();
        _files = _files.AfterCrash(new CrashPlan(0, 512, 1));
        first.Dispose();
        using var second = Open();
        Assert.True(second.IsUnbroken);
    }

    [Fact]
    public void Another_nodes_directory_is_refused_by_name_and_left_as_it_is()
    {
        using (Open())
        {
        }
        var refused = Assert.Throws<DataSetException>(
            () => DataSet.Open(Directory, Options(), expected: Other, fresh: Fresh, freshBits: 8));
        Assert.Contains($"holds the data of node {Fresh}, and this node is {Other}", refused.Message, StringComparison.Ordinal);
        using var again = Open();
        Assert.Equal(2u, again.StartNumber);
    }

    [Fact]
    public void Another_clusters_directory_is_refused_by_name()
    {
        using var data = Open();
        data.Join(Cluster, [(new PartitionId(3), ReplicaMeta.New)]);
        data.Join(Cluster, [(new PartitionId(3), ReplicaMeta.ToBeFilled)]);
        Assert.True(ReplicaMetaCodec.TryRead(data.Store.Get(DataKeys.Meta(new PartitionId(3))), out var meta));
        Assert.Equal(ReplicaMeta.New, meta);
        var refused = Assert.Throws<DataSetException>(() => data.Join(new ClusterId(9, 9), []));
        Assert.Contains($"holds data of cluster {Cluster}", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_holds_no_node_data_is_refused()
    {
        using (var store = LsmStore.Open(Directory, Options())) store.Put("k"u8, "v"u8).ThrowIfRefused();
        var refused = Assert.Throws<DataSetException>(Open);
        Assert.Contains("is not a node's data, but another store", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_data_of_a_rejected_node_is_refused_with_the_reason_and_its_start_number_stays()
    {
        using (var first = Open()) first.MarkTurnedAway("node b has seen a later start");
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var refused = Assert.Throws<DataSetException>(Open);
            Assert.Contains(
                "cannot be used any more: node b has seen a later start. Nothing was changed.", refused.Message,
                StringComparison.Ordinal);
        }

        using var store = LsmStore.Open(Directory, Options());
        Assert.Equal([0, 0, 0, 1], store.Get(DataKeys.StartNumber)!);
    }

    [Fact]
    public void An_unexpectedly_empty_directory_is_refused_and_left_unchanged()
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var refused = Assert.Throws<DataSetException>(
                () => DataSet.Open(Directory, Options(), Fresh, Fresh, freshBits: 7, mayBeEmpty: false));
            Assert.Contains("is empty", refused.Message, StringComparison.Ordinal);
        }

        using (var data = Open()) Assert.Equal(1u, data.StartNumber);
        using var again = DataSet.Open(Directory, Options(), Fresh, Fresh, freshBits: 8, mayBeEmpty: false);
        Assert.Equal(2u, again.StartNumber);
    }

    [Fact]
    public void A_directory_cannot_be_opened_twice()
    {
        using var first = Open();
        Assert.Throws<StoreLockedException>(Open);
    }

    [Fact]
    public void The_start_numbers_of_peers_survive_reopening()
    {
        using (var first = Open())
            first.Store.Put(DataKeys.PeerStart(Other), new PeerStartRecord(6, 4, 5).ToBytes()).ThrowIfRefused();
        using var second = Open();
        Assert.Equal([(Other, new PeerStartRecord(6, 4, 5))], second.PeerStarts());
    }

    private DataSet Open() => DataSet.Open(Directory, Options(), NodeId.None, Fresh, freshBits: 7);

    private EngineOptions Options() => new() { FileSystem = _files, MemtableBytes = 1 << 20, ReserveBytes = 0 };
}
