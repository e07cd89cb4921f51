using System.Runtime.InteropServices;
using KvStore.Core.Cells;
using KvStore.Core.Objects;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Objects;

/// <summary><see cref="TestReplica"/> also compares the cache with the disk after every store of every other test.</summary>
public sealed class PageCacheSpec
{
    [Fact]
    public void A_hot_object_is_changed_without_reading_a_page()
    {
        var (_, a, b) = new TestReplicaSet();
        Heat(a, b, fields: 5000);

        b.Merge(a.Run(HSet("f2500", "hot")));

        Assert.Empty(a.PagesRead);
        Assert.Empty(b.PagesRead);
        Assert.Equal(a.Shown, b.Shown);
    }

    [Fact]
    public void An_object_that_is_changed_once_keeps_no_pages()
    {
        var (_, a, _) = new TestReplicaSet();
        a.Run(HSet(Fields(0, 5000), "1"));

        a.Run(HSet(Fields(0, 5000), "2"));

        Assert.Empty(CachedPagesOf(a));
    }

    [Fact]
    public void An_object_that_does_not_fit_keeps_only_its_branches()
    {
        var (primaries, a, b) = new TestReplicaSet(cacheBytes: 200_000);
        Heat(a, b, fields: 5000);

        a.Run(HSet("f2500", "hot"));

        Assert.Single(a.PagesRead);
        Assert.InRange(a.Decoded.Bytes, 1, primaries.CacheBytes);
    }

    [Fact]
    public void An_object_whose_branches_do_not_fit_is_evicted()
    {
        var (_, a, b) = new TestReplicaSet(cacheBytes: 10_000);

        Heat(a, b, fields: 5000);

        Assert.Equal(0, a.Decoded.Bytes);
    }

    [Fact]
    public void A_deleted_object_frees_its_memory()
    {
        var (_, a, b) = new TestReplicaSet();
        Heat(a, b, fields: 5000);

        a.Run(Del);

        Assert.Equal(0, a.Decoded.Bytes);
    }

    [Fact]
    public void Pages_are_forgotten_when_storage_may_have_lost_them_or_has_deleted_their_bucket()
    {
        var (_, a, b) = new TestReplicaSet();
        Heat(a, b, fields: 5000);

        a.Replica.OnStorageLost(a.Replica.Meta, a.Effects);
        b.Replica.OnBucketsGone(b.Now.Now);

        Assert.Empty(CachedPagesOf(a));
        Assert.Empty(CachedPagesOf(b));
    }

    [Fact]
    public void A_cached_cell_does_not_keep_its_request_alive()
    {
        var (_, a, b) = new TestReplicaSet();
        Heat(a, b, fields: 5000);
        var request = new byte[1 << 20];

        a.Run(On(ObjectType.Hash, hash => hash.With(request.AsMemory(0, 4), request.AsMemory(4, 4))));

        var cached = CachedPagesOf(a).OfType<CellNode.Leaf>().SelectMany(leaf => leaf.Cells).MinBy(cell => cell.Name.Span[0])!;
        Assert.Equal(new byte[4], cached.Name);
        Assert.True(MemoryMarshal.TryGetArray(cached.Value, out var buffer));
        Assert.NotSame(request, buffer.Array);
    }

    /// <summary>Creates an object, and changes all of its pages twice.</summary>
    private static void Heat(TestReplica leader, TestReplica follower, int fields)
    {
        follower.Merge(leader.Run(HSet(Fields(0, fields), "1")));
        follower.Merge(leader.Run(HSet(Fields(0, fields), "2")));
        follower.Merge(leader.Run(HSet(Fields(0, fields), "3")));
        leader.PagesRead.Clear();
        follower.PagesRead.Clear();
    }

    private static IEnumerable<CellNode> CachedPagesOf(TestReplica replica) =>
        replica.Pages.Keys.Select(page => replica.Decoded.Find(SomeKey, page)).OfType<CellNode>();
}
