using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

public sealed class LossCleanupSpec
{
    private static readonly PartitionId Partition = new(3);

    [Fact]
    public void Only_the_due_entries_of_lost_keys_are_deleted()
    {
        using var store = LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem(), ReserveBytes = 0 });
        var kept = new BucketKey(BucketName.Default, Key.Of("kept"));
        var lost = new BucketKey(BucketName.Default, Key.Of("lost"));
        store.Put(DataKeys.State(Partition, kept), "state"u8).ThrowIfRefused();
        store.Put(EntryOf(kept), []).ThrowIfRefused();
        store.Put(EntryOf(lost), []).ThrowIfRefused();

        var batch = new WriteBatch();
        LossCleanup.DeleteOrphanedEntries(batch, store, Partition, LostRange.All);
        store.Write(batch).ThrowIfRefused();

        Assert.True(store.Contains(EntryOf(kept)));
        Assert.False(store.Contains(EntryOf(lost)));
    }

    [Fact]
    public void No_record_that_a_replica_trusts_outlives_a_loss()
    {
        using var store = LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem(), ReserveBytes = 0 });
        var name = new BucketKey(BucketName.Default, Key.Of("key"));
        byte[][] derived =
        [
            DataKeys.Tree(Partition), SavedTree.MarkKey(Partition), SavedTree.ChangeKey(Partition, 0),
            DataKeys.Name(Partition, name, Token.Of(name)), DataKeys.NameIndexMark(Partition), LeafIndex.Entry(Partition, name),
            DataKeys.DueIndexMark(Partition), DataKeys.Total(Partition, name.Bucket),
        ];
        foreach (var key in derived.Append(DataKeys.State(Partition, name))) store.Put(key, []).ThrowIfRefused();

        var batch = new WriteBatch();
        LossCleanup.DeleteDerived(batch, Partition);
        store.Write(batch).ThrowIfRefused();

        Assert.All(derived, key => Assert.False(store.Contains(key)));
        Assert.True(store.Contains(DataKeys.State(Partition, name)));
    }

    private static byte[] EntryOf(BucketKey name) => DataKeys.Due(Partition, new DueKey(name, Second: 7));
}
