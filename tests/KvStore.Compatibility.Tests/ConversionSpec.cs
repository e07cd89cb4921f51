using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Releases;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Upgrade;
using KvStore.Upgrade.Rings;
using KvStore.Wire;

namespace KvStore.Compatibility;

/// <summary>The conversion of stopped nodes. The simulator's StoredClusterSpec runs nodes on the results.</summary>
public sealed class ConversionSpec
{
    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0, joining")]
    public void A_node_at_version_5_converts_its_own_directory_under_the_same_epochs(string release)
    {
        var directories = DirectoriesOf(release);
        var before = RingOf(directories, "/1");
        Start(directories, "/1");
        var after = RingOf(directories, "/1");
        Assert.Equal((5, 6), (before.Level, after.Level));
        Assert.Equal(before.Epoch, after.Epoch);
        Assert.Equal(before.Partitions.Select(before.EpochOf), after.Partitions.Select(after.EpochOf));
        Assert.Equal<MovePhase>(before.Phases, after.Phases);
        Assert.Equal<string>(before.Sites, after.Sites);
    }

    [Fact]
    public void The_data_of_the_previous_release_is_not_written_so_a_rollback_stays_possible()
    {
        using var cluster = StoredDirectories.Of(StoredCluster.Fifth).Open();
        var node = cluster.Nodes[0];
        var last = node.Store.LastSequence;
        Assert.Null(NodeConversion.Run(node.Directory, node.Store, NodeId.None, DateTimeOffset.UnixEpoch));
        Assert.Equal(last, node.Store.LastSequence);
    }

    [Theory]
    [InlineData("0.1.0", "it has cluster version 1")]
    [InlineData("0.2.0", "it has cluster version 3")]
    [InlineData("0.3.0, migrating", "it has cluster version 4")]
    [InlineData("0.4.0, sloppy", "it has an unfinished transaction")]
    public void A_node_with_older_or_unfinished_data_stops_unchanged_and_names_the_command(string release, string reason)
    {
        var directories = DirectoriesOf(release);
        var before = LastWrites(directories);
        var refusal = Assert.Throws<DataSetException>(() => Start(directories, "/1"));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Contains("kv upgrade DIR...", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, LastWrites(directories));

        directories.Convert();
        foreach (var directory in directories.All) Start(directories, directory);
    }

    [Fact]
    public void The_only_member_of_a_cluster_converts_any_data_by_itself()
    {
        var directories = DirectoriesOf("0.2.0");
        using (var cluster = directories.Open("/1"))
        {
            var node = cluster.Nodes[0];
            var old = node.Ring!;
            var alone = old.With(old.Epoch.Next(), [old.Member(node.Id)!], [.. old.Owners.Select(_ => node.Id)]);
            var batch = new WriteBatch();
            StoredRings.Append(node.Store, alone, batch);
            node.Write(batch);
        }
        Start(directories, "/1");
        using var converted = directories.Open("/1");
        var kinds = StoredKinds.In(converted.Nodes[0].Store);
        Assert.Contains("strong key", kinds);
        Assert.DoesNotContain("register", kinds);
    }

    [Fact]
    public void A_physically_restored_cluster_with_sloppy_reservations_is_converted()
    {
        var directories = StoredDirectories.Of(StoredCluster.Sloppy);
        using (var cluster = directories.Open())
        {
            var saved = OldRings.Raise(cluster.Nodes[0].Ring!);
            var first = RestoredRing.Of(saved, RestoredRing.NewClusterId(1), new Dictionary<NodeId, string>());
            foreach (var node in cluster.Nodes)
            {
                var rebinding = new WriteBatch().Put(DataKeys.FirstRing, WireCodec.EncodeRing(first));
                foreach (var (key, _) in node.Store.Scan(DataKeys.Journal())) rebinding.Delete(key);
                node.Write(rebinding);
            }
        }
        Assert.Throws<DataSetException>(() => Start(directories, "/1"));
        directories.Convert();
        Start(directories, "/1");
    }

    [Fact]
    public void Every_committed_part_runs_once_on_the_merged_keys_and_reaches_all_primaries()
    {
        var directories = SloppyTransactions.Cluster();
        directories.Convert();
        using var cluster = directories.Open();
        Assert.All(cluster.Nodes, node =>
        {
            Assert.Null(node.WhyNotAlone());
            var hash = ContentOf(node, "large:hash").Members!;
            Assert.True(hash.Cells.IsLarge);
            Assert.Equal(2500, hash.From(0).Count());
            Assert.NotNull(hash.Cells.Find(ObjectType.Hash, "added"u8));
            Assert.Equal(4, ContentOf(node, "list").Members!.From(0).Count());
            Assert.False(ContentOf(node, "large:set").Exists);
            Assert.False(ContentOf(node, "undecided").Exists);
            string[] keys = ["counter", "string", "half", "decider:1", "decider:7"];
            Assert.Equal(
                ["305", "round:2!", "once", "decided", "decided"],
                keys.Select(key => Encoding.UTF8.GetString(ContentOf(node, key).Bytes.Span)));
        });
    }

    [Fact]
    public void A_second_conversion_writes_nothing()
    {
        var directories = StoredDirectories.Of(StoredCluster.Migrating);
        directories.Convert();
        var before = LastWrites(directories);
        directories.Convert();
        Assert.Equal(before, LastWrites(directories));
    }

    [Fact]
    public void A_missing_member_is_named_and_can_be_left_out_only_by_accepting_the_risk()
    {
        var directories = DirectoriesOf("0.2.0");
        AssertRefused(directories, "these members are missing", "/1", "/2");
        AssertRefused(directories, "127.0.0.1:24035", "/1", "/2");
        directories.Convert(acceptsRisk: true, "/1", "/2");
        Start(directories, "/1");

        // The member that was left out can follow.
        Assert.Throws<DataSetException>(() => Start(directories, "/3"));
        AssertRefused(directories, "/1 is converted, but /3 is not");
        directories.Convert(acceptsRisk: true);
        Assert.True(RingOf(directories, "/3").IsSameAs(RingOf(directories, "/1")));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void One_converted_copy_among_the_originals_does_not_cost_their_strong_keys(bool acceptsRisk, bool wasInterrupted)
    {
        var copies = DirectoriesOf("0.2.0");
        copies.Convert();
        var directories = DirectoriesOf("0.2.0");
        CopyDirectory(copies, "/1", directories, "/copy");
        using (var originals = directories.Open())
        {
            foreach (var node in originals.Nodes.Where(_ => wasInterrupted)) node.BeginConversion();
        }
        var before = LastWrites(directories);

        var refusal = Assert.Throws<DataSetException>(() => directories.Convert(acceptsRisk, "/copy", "/2", "/3"));

        Assert.Contains("/copy is converted, but /2 and /3 are not", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, LastWrites(directories));
    }

    [Fact]
    public void Wrong_directories_are_refused_before_any_is_changed()
    {
        var directories = DirectoriesOf("0.2.0");
        directories.Files.CreateDirectory("/empty");
        CopyDirectory(directories, "/3", directories, "/twin");
        CopyDirectory(StoredDirectories.Of(StoredCluster.Sloppy), "/1", directories, "/other");
        AssertRefused(directories, "/absent is not a directory", "/1", "/2", "/3", "/absent");
        AssertRefused(directories, "/empty has no node's data", "/1", "/2", "/3", "/empty");
        Assert.Empty(directories.Files.List("/empty"));
        AssertRefused(directories, "/3 and /twin hold the data of the same node", "/1", "/2", "/3", "/twin");
        AssertRefused(directories, "Convert one cluster at a time", "/1", "/2", "/3", "/other");

        using var running = directories.Open("/3");
        var refusal = Assert.Throws<DataSetException>(() => directories.Convert());
        Assert.Contains("/3 is in use by another process", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_disk_is_reported_and_the_conversion_continues_when_there_is_space()
    {
        var expected = StoredDirectories.Of(StoredCluster.Migrating);
        expected.Convert();
        var directories = StoredDirectories.Of(StoredCluster.Migrating);
        var files = new FaultyFileSystem(directories.Files);
        using (var cluster = StoppedCluster.Open(directories.All, StoredDirectories.OptionsOn(files)))
        {
            var writes = 0;
            files.Plan = call => call is { Operation: FileOperation.Write or FileOperation.Allocate, Path: ['/', '2', ..] }
                && ++writes > 10 ? Fault.NoSpace : Fault.None;
            var failure = Assert.Throws<DataSetException>(() => ClusterConversion.Run(cluster.Nodes, false, directories.Now));
            Assert.Contains("The disk of /2 is full", failure.Message, StringComparison.Ordinal);
        }
        var refusal = Assert.Throws<DataSetException>(() => Start(directories, "/1"));
        Assert.Contains("its conversion is unfinished", refusal.Message, StringComparison.Ordinal);
        directories.Convert();
        Assert.Equal(ConvertedContents.Of(expected), ConvertedContents.Of(directories));
    }

    private static StoredDirectories DirectoriesOf(string release) => StoredDirectories.Of(StoredCluster.Of(release));

    /// <summary>Opens a directory as a node's start does.</summary>
    private static void Start(StoredDirectories directories, string directory) => DataSet.Open(
        directory, StoredDirectories.OptionsOn(directories.Files), NodeId.None, NodeId.None, freshBits: 0, mayBeEmpty: false,
        store => NodeConversion.Run(directory, store, NodeId.None, directories.Now)).Dispose();

    private static Ring RingOf(StoredDirectories directories, string directory)
    {
        using var cluster = directories.Open(directory);
        return cluster.Nodes[0].Ring!;
    }

    private static List<ulong> LastWrites(StoredDirectories directories)
    {
        using var cluster = directories.Open();
        return [.. cluster.Nodes.Select(node => node.Store.LastSequence.Value)];
    }

    private static void AssertRefused(StoredDirectories directories, string words, params string[] given)
    {
        var before = LastWrites(directories);
        var refusal = Assert.Throws<DataSetException>(() => directories.Convert(acceptsRisk: false, given));
        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, LastWrites(directories));
    }

    private static void CopyDirectory(StoredDirectories source, string from, StoredDirectories target, string to)
    {
        target.Files.CreateDirectory(to);
        source.CopyTo(from, target.Files, to);
    }

    private static KeyContent ContentOf(StoppedNode node, string key)
    {
        var name = SloppyTransactions.NameOf(key);
        var partition = node.Ring!.PartitionOf(name);
        if (node.Store.Get(DataKeys.State(partition, name)) is not { } bytes) return default;
        Assert.True(SiblingSetCodec.TryRead(bytes, out var state));
        var opened = state.With(state.Cells.On(new StoredPages(node.Store, node.Id, partition), name));
        return KeyContent.Of(opened, ConflictPolicy.Siblings, wallMilliseconds: 0);
    }
}
