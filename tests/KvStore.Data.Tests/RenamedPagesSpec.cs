using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>The cleanups after damage and after a crash find the key of pages that are stored under another name.</summary>
public sealed class RenamedPagesSpec : IDisposable
{
    private static readonly PartitionId Partition = new(1);
    private static readonly NodeId Node = new(1, 1);
    private static readonly BucketKey Former = new(BucketName.Default, Key.Of("former"));
    private static readonly BucketKey Present = new(BucketName.Default, Key.Of("present"));

    private readonly LsmStore _store = LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem() });

    public RenamedPagesSpec()
    {
        var names = Enumerable.Range(0, 200).Select(number => new[] { (byte)number });
        var members = Members.OfSorted(ObjectType.Set, names.Select(name => new Member(name, default)));
        var created = Store(Former, ObjectWrites.Write(SiblingSet.Empty, members, expiresAt: 0, WriteOf(1)));
        var renamed = ObjectWrites.Write(SiblingSet.Empty, Members.Of(ObjectType.Set, created), expiresAt: 0, WriteOf(2));
        Store(Present, renamed);
        _store.Delete(DataKeys.State(Partition, Former)).ThrowIfRefused();
    }

    private StoredPages Pages => new(_store, Node, Partition) { Level = () => int.MaxValue };

    private bool HasPages => _store.Contains(DataKeys.Page(Partition, Former, PageLayout.First));

    [Fact]
    public void They_are_orphaned_only_once_the_key_in_their_claim_has_lost_its_record()
    {
        DeleteOrphans();
        Assert.True(HasPages);

        _store.Delete(DataKeys.State(Partition, Present)).ThrowIfRefused();
        DeleteOrphans();

        Assert.False(HasPages);
        Assert.False(PageClaims.IsClaimed(Pages, Former));
    }

    [Fact]
    public void A_mark_that_a_fetch_has_left_at_the_former_key_deletes_none_of_them()
    {
        _store.Put(DataKeys.StagingMark(Partition, Former), []).ThrowIfRefused();

        foreach (var (begin, end) in StagedPages.LeftIn(_store, Partition)) _store.DeleteRange(begin, end).ThrowIfRefused();

        Assert.True(HasPages);
        Assert.False(_store.Contains(DataKeys.StagingMark(Partition, Former)));
    }

    public void Dispose() => _store.Dispose();

    private static CellWrite WriteOf(ulong counter) =>
        new(new Dot(new Incarnation(Node, 1), counter), new HybridTimestamp(counter));

    private CellMap Store(BucketKey key, SiblingSet state)
    {
        var pages = new PageBatch(Pages, key);
        state = state.With(pages.ToStoredForm(CellMap.None, state.Cells, smallBytes: 100));
        var batch = new WriteBatch();
        foreach (var (name, page, bytes) in pages.Pages)
            batch.Put(DataKeys.Page(Partition, key with { Key = name }, page), bytes);
        var record = new byte[SiblingSetCodec.MaxSize(state)];
        batch.Put(DataKeys.State(Partition, key), record.AsSpan(0, SiblingSetCodec.Write(record, state)));
        _store.Write(batch).ThrowIfRefused();
        return state.Cells.On(Pages, key);
    }

    private void DeleteOrphans()
    {
        var batch = new WriteBatch();
        LossCleanup.DeleteOrphanedPages(batch, _store, Partition);
        if (batch.Count > 0) _store.Write(batch).ThrowIfRefused();
    }
}
