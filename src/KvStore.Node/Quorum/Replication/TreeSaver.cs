using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using static KvStore.Node.Disk.StorageProtocol;

namespace KvStore.Node.Replication;

/// <summary>
/// Keeps a large partition's <see cref="SavedTree"/> equal to its stored states, so that a start after a crash scans nothing.
/// Owned by one replica; not thread-safe.
/// <para>Invariants: (1) while the mark exists, a state and its change to the tree are written atomically; (2) the mark is
/// deleted before any state changes in another way; (3) a checkpoint is taken between batches, when all of the tree's updates
/// have been sent to storage.</para>
/// </summary>
/// <param name="partition">The replica's partition.</param>
/// <param name="options">The replica's limits.</param>
/// <param name="write">Writes records atomically, in order with the stores.</param>
internal sealed class TreeSaver(PartitionId partition, ReplicaOptions options, Action<DataWrite[]> write)
{
    /// <summary>
    /// The changes from one checkpoint to the next, as a share of the leaves. A checkpoint thus adds 32 to 64 bytes to each
    /// write. The shares differ, or an even load would make all partitions write their checkpoints at once.
    /// </summary>
    private readonly double _changesPerLeaf = (64 + (partition.Value % 64)) / 512.0;

    /// <summary>The tree that has a checkpoint, or null.</summary>
    private HashTree? _tree;
    private ulong _checkpoint;
    private int _changes;

    /// <summary>Whether there is a checkpoint, to which every change of a state must be added.</summary>
    public bool IsSaving => _tree is not null;

    /// <summary>The record that makes the saved tree valid, while it is stored or being stored.</summary>
    public DataWrite? Mark { get; private set; }

    /// <summary>See <see cref="SavedTree.LastDot"/>. It replaces the search for that dot after a crash.</summary>
    public Dot LastDot { get; set; }

    private bool IsCheckpointDue => _changes >= Math.Max(options.MinChangesPerCheckpoint, _tree!.Leaves * _changesPerLeaf);

    /// <summary>Continues a saved tree, from which the replica's <paramref name="tree"/> was made.</summary>
    public void Resume(SavedTree saved, HashTree tree)
    {
        _tree = tree;
        _checkpoint = saved.Checkpoint;
        _changes = saved.Changes;
        LastDot = saved.LastDot;
        Mark = NewMark();
    }

    /// <summary>Begins without a saved tree.</summary>
    /// <param name="hasRecords">Whether storage may have records of one. Later writes would make them wrong.</param>
    public void Reset(bool hasRecords)
    {
        var deletion = End();
        if (hasRecords) write([deletion]);
    }

    /// <summary>Adds the write that must be in the same batch as a store, if any.</summary>
    public void OnStore(ReplicaEffect.Store store, Incarnation? current, List<DataWrite> writes)
    {
        var raised = RaiseLastDot(store.Set, current);
        if (_tree is null) return;

        // A tree that is being rebuilt has no checkpoint yet. The tree's old hash of an unreadable state is unknown.
        if (_tree.IsRetired || store.Before is not { } before) writes.Add(End());
        else writes.Add(NextChange(HashTree.ChangeOf(Token.Of(store.Key), before.Hash, store.Set.Hash), raised));
    }

    /// <summary>Call it before buckets are deleted. The saved tree is invalid until their keys are subtracted.</summary>
    public void Suspend()
    {
        if (Mark is { } mark) write([mark with { Value = null }]);
        Mark = null;
    }

    /// <summary>Records the subtraction of keys that are already deleted.</summary>
    public void OnSubtracted(HashTree tree, IReadOnlyList<(ulong Token, ulong Hash)> keys)
    {
        if (tree != _tree || keys.Count == 0) return;

        // A new checkpoint is cheaper than a change for each key of a large bucket.
        if (IsCheckpointDue) write([End()]);
        else write([.. keys.Select(key => NextChange(HashTree.ChangeOf(new Token(key.Token), key.Hash, after: 0), default))]);
    }

    /// <summary>Writes a checkpoint or the mark if one is due. Call it when the open replica has no pending effect.</summary>
    /// <param name="tree">The replica's tree.</param>
    /// <param name="mayBegin">Whether a tree that has no checkpoint should get one.</param>
    public void Save(HashTree tree, bool mayBegin)
    {
        if (_tree is { IsRetired: true }) write([End()]);
        if (!tree.IsComplete) return;
        var needsCheckpoint = _tree is null ? mayBegin : IsCheckpointDue;
        if (needsCheckpoint) WriteCheckpoint(tree);
        else if (_tree is not null && Mark is null) WriteMark([]);
    }

    private void WriteCheckpoint(HashTree tree)
    {
        _tree = tree;
        _checkpoint++;
        _changes = 0;
        WriteMark([new DataWrite(DataKeys.Tree(partition), SavedTree.BytesOf(tree))]);
    }

    private void WriteMark(DataWrite[] with)
    {
        var mark = NewMark();
        Mark = mark;
        write([.. with, mark]);
    }

    private DataWrite NewMark() => new(SavedTree.MarkKey(partition), SavedTree.MarkOf(_checkpoint, LastDot));

    private DataWrite NextChange(TreeChange change, Dot raised)
    {
        var key = SavedTree.ChangeKey(partition, _changes);
        _changes++;
        return new DataWrite(key, SavedTree.ChangeOf(_checkpoint, change, raised));
    }

    /// <summary>Returns the new <see cref="LastDot"/> if the state raises it, and otherwise default.</summary>
    private Dot RaiseLastDot(SiblingSet state, Incarnation? current)
    {
        if (current is not { } incarnation) return default;
        var known = LastDot.Incarnation == incarnation ? LastDot.Counter : 0;
        var counter = state.Context[incarnation];
        if (counter <= known) return default;
        LastDot = new Dot(incarnation, counter);
        return LastDot;
    }

    /// <summary>Stops saving. Returns the deletion of the mark and all changes, after which numbers may be reused.</summary>
    private DataWrite End()
    {
        _tree = null;
        _checkpoint = 0;
        Mark = null;
        var (begin, end) = SavedTree.RangeOf(partition);
        return new DataWrite(begin, Value: null, end);
    }
}
