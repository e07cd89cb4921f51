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

/// <summary>The build of a name index reads its pages while keys are removed. The test plays storage.</summary>
public sealed class NameIndexSpec : ActorSpec
{
    private static readonly BucketKey Name = new(BucketName.Default, Key.Of("k"));

    private readonly List<BucketKey> _indexed = [];
    private readonly NameIndex _index;

    public NameIndexSpec() : base(TestNodes.ConfigOf("""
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
        _index = new NameIndex(context, ring.PartitionOf(Name), send: _ => { }, read: _ => { }, Write);
        _index.BuildIfLarge(long.MaxValue);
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
        _index.OnStore(new ReplicaEffect.Store(new StoreTicket(1), Name, SiblingSet.Empty, FallbackFor: []));
        ReceiveLastPage();

        Assert.Empty(_indexed);
    }

    private void ReceiveLastPage()
    {
        _index.OnRead(new NamesRead(WriterId: 1, [Name], Next: null));
        Assert.True(_index.IsComplete);
    }

    private void Write(StorageProtocol.DataWrite[] records, Action done)
    {
        foreach (var record in records)
        {
            if (DataKeys.TryReadName(record.Key, out var name, out _)) _indexed.Add(name);
        }
        done();
    }
}
