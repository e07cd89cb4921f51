using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

public sealed class SavedTreeSpec : IDisposable
{
    private static readonly PartitionId Partition = new(3);
    private static readonly Incarnation Writer = Incarnation.Of(new NodeId(1, 1), 1, 1);

    private readonly LsmStore _store =
        LsmStore.Open("/data", new EngineOptions { FileSystem = new MemoryFileSystem(), ReserveBytes = 0 });

    private readonly HashTree _tree = new(depth: 2);
    private ulong _keys;

    [Fact]
    public void A_checkpoint_gets_its_own_changes_but_not_those_left_from_the_previous_one()
    {
        WriteCheckpoint(1);
        for (var index = 0; index < 5; index++) AddKey(checkpoint: 1, index);
        WriteCheckpoint(2);
        for (var index = 0; index < 2; index++) AddKey(checkpoint: 2, index);

        var saved = Read(out _)!;

        Assert.Equal(SavedTree.BytesOf(_tree), SavedTree.BytesOf(saved.Tree));
        Assert.Equal((2UL, 2, new Dot(Writer, 7)), (saved.Checkpoint, saved.Changes, saved.LastDot));
    }

    [Fact]
    public void A_tree_that_lacks_a_change_is_not_used()
    {
        WriteCheckpoint(1);
        AddKey(checkpoint: 1, index: 0);
        AddKey(checkpoint: 1, index: 2);

        Assert.Null(Read(out var hasRecords));
        Assert.True(hasRecords);
    }

    [Fact]
    public void A_tree_without_its_mark_is_not_used()
    {
        WriteCheckpoint(1);
        AddKey(checkpoint: 1, index: 0);
        _store.Delete(SavedTree.MarkKey(Partition)).ThrowIfRefused();

        Assert.Null(Read(out var hasRecords));
        Assert.True(hasRecords);
    }

    public void Dispose() => _store.Dispose();

    private SavedTree? Read(out bool hasRecords) =>
        SavedTree.Read(_store, Partition, _store.Get(DataKeys.Tree(Partition)), out hasRecords);

    private void WriteCheckpoint(ulong number)
    {
        foreach (var (key, value) in SavedTree.RecordsOf(Partition, _tree, number)) _store.Put(key, value).ThrowIfRefused();
    }

    private void AddKey(ulong checkpoint, int index)
    {
        _keys++;
        var change = HashTree.ChangeOf(Token.Of(new BucketKey(BucketName.Default, Key.Of($"{_keys}"))), before: 0, after: _keys);
        _tree.Apply(change);
        var record = SavedTree.ChangeOf(checkpoint, change, new Dot(Writer, _keys));
        _store.Put(SavedTree.ChangeKey(Partition, index), record).ThrowIfRefused();
    }
}
