using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Listing;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Replication;

/// <summary>The build of the indexes reads its pages while keys change. The test plays storage.</summary>
public sealed class KeyIndexesSpec : ActorSpec
{
    private static readonly BucketKey Name = new(BucketName.Default, Key.Of("k"));

    private readonly List<BucketKey> _indexed = [];
    private readonly KeyIndexes _index;
    private bool _hasSpace = true;
    private int _reads;

    public KeyIndexesSpec() : base(TestNodes.ConfigOf("""
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        """))
    {
        var settings = NodeSettings.Read(Sys.Settings.Config);
        var disk = NodeDisk.Get(Sys);
        var startup = new NodeStartup(NodeId.None) { FileSystem = new MemoryFileSystem() };
        disk.Open(settings, startup);
        var ring = StaticRing.Of(settings, startup, ClusterId.None);
        var current = new CurrentRing();
        current.Publish(ring);
        var context = new ReplicaContext(settings, current, new NodeStart(1), disk, TestActor)
        {
            Peers = new Peers("kv", settings.Id),
        };
        _index = new KeyIndexes(context, ring.PartitionOf(Name), send: _ => { }, read: _ => _reads++, Write);
        _index.Build();
    }

    [Fact]
    public void A_key_that_remains_gets_an_entry()
    {
        _index.OnBucketsDeleted(new GoneBuckets([BucketName.Default], AllButThese: true));
        ReceiveLastPage();

        Assert.Equal([Name], _indexed);
    }

    [Fact]
    public void A_key_that_is_flushed_after_its_name_was_read_gets_no_entry()
    {
        _index.OnBucketsDeleted(new GoneBuckets([BucketName.Default], AllButThese: false));
        ReceiveLastPage();

        Assert.Empty(_indexed);
    }

    [Fact]
    public void A_key_that_is_reaped_after_its_name_was_read_gets_no_entry()
    {
        _index.OnStore(new ReplicaEffect.Store(new StoreTicket(1), Name, SiblingSet.Empty, FallbackFor: []), writes: []);
        ReceiveLastPage();

        Assert.Empty(_indexed);
    }

    [Fact]
    public void A_key_that_is_deleted_after_it_was_read_gets_both_entries_from_its_store()
    {
        var writer = Incarnation.Of(new NodeId(1, 1), 1, 1);
        var live = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(new Dot(writer, 1), "v"u8.ToArray()));
        var deleted = live.Update(live.Context, Sibling.Tombstone(new Dot(writer, 2)));
        var writes = new List<StorageProtocol.DataWrite>();
        _index.OnStore(new ReplicaEffect.Store(new StoreTicket(1), Name, deleted, FallbackFor: []) { Before = live }, writes);
        ReceiveLastPage();

        Assert.Empty(_indexed);
        Assert.Collection(
            writes,
            name => Assert.Equal(NameEntry.Liveness.Deleted, NameEntry.Read(name.Value!.Value.Span).Kind),
            leaf => Assert.True(LeafIndex.TryRead(leaf.Key, out _)));
    }

    [Fact]
    public void A_build_that_a_full_disk_refuses_is_repeated()
    {
        _hasSpace = false;
        _index.OnRead(new NamesRead(WriterId: 1, [(Name, new NameEntry(NameEntry.Liveness.Live))], Next: null));
        Assert.False(_index.HasAllNames);

        _hasSpace = true;
        _index.Build();
        ReceiveLastPage();

        Assert.Equal(2, _reads);
    }

    private void ReceiveLastPage()
    {
        _index.OnRead(new NamesRead(WriterId: 1, [(Name, new NameEntry(NameEntry.Liveness.Live))], Next: null));
        Assert.True(_index.HasAllLeaves);
    }

    private void Write(StorageProtocol.DataWrite[] records, Action<bool> done)
    {
        foreach (var record in _hasSpace ? records : [])
        {
            if (DataKeys.TryReadName(record.Key, out var name, out _)) _indexed.Add(name);
        }
        done(_hasSpace);
    }
}
