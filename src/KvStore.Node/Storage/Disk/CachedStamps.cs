using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads the stamp of this node's copy of a key directly from the engine's memory, for the first round of a
/// <see cref="SnapshotRule"/>. The copy may be stale or not yet durable, so the result is only good for comparing. Thread-safe.
/// </summary>
internal static class CachedStamps
{
    /// <summary>Returns null if this node has no copy, or if the copy is large, damaged or only on disk.</summary>
    public static ulong? Of(NodeDisk disk, NodeId self, BucketKey key, PreferenceList list)
    {
        if (!list.IsPrimary(self) || disk.LargeValues.SizeOf(key) > 0) return null;
        try
        {
            var lookup = disk.TryReadState(list.Partition, key, acceptsHeader: true, out var bytes, out var isHeader);
            var state = lookup == RecordLookup.Done ? new StoredReply(bytes, isHeader).Decode() : null;
            return state is { Cells.IsLarge: false } ? ObjectView.StampOf(state) : null;
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped by itself, and its ports close a moment later.
            return null;
        }
    }
}
