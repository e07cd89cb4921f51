using System.Numerics;
using KvStore.Core;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Transfer.Bulk;

/// <summary>Keeps the pages of the large object that is being imported in a temporary file. Not thread-safe.</summary>
/// <param name="holder">A placeholder in the object's state, which each primary's id replaces later.</param>
internal sealed class ImportedPages(NodeId holder) : IPageStore, IDisposable
{
    private readonly FileStream _file = TemporaryFile.OpenStream();
    private Dictionary<long, Slot> _slots = [];
    private long _end;

    public NodeId Holder => holder;

    public IEnumerable<(long Page, byte[] Bytes)> All =>
        _slots.Where(page => page.Value.Length > 0).Select(page => (page.Key, Read(page.Value)));

    public byte[]? Read(BucketKey key, long page) => _slots.GetValueOrDefault(page) is { Length: > 0 } slot ? Read(slot) : null;

    public void Apply(PageBatch batch)
    {
        // A later part can overwrite members with shorter values, until the object is small again.
        foreach (var (_, first, _) in batch.DeletedRanges)
        {
            Invariant.Check(first == PageLayout.First, "a store without ranges deletes only whole objects");
            Clear();
        }
        foreach (var (_, page, bytes) in batch.Pages) Write(page, bytes ?? []);
    }

    /// <summary>Makes room for the next object.</summary>
    public void Clear()
    {
        if (_slots.Count > 0) _slots = [];
        _end = 0;
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Each part of an unsorted object rewrites many pages, so they are overwritten in place if they fit.</summary>
    private void Write(long page, byte[] bytes)
    {
        var slot = _slots.GetValueOrDefault(page);
        if (bytes.Length > slot.Room)
        {
            slot = new Slot(_end, Room: BitOperations.RoundUpToPowerOf2((uint)bytes.Length), Length: 0);
            _end += slot.Room;
        }
        RandomAccess.Write(_file.SafeFileHandle, bytes, slot.Offset);
        _slots[page] = slot with { Length = bytes.Length };
    }

    private byte[] Read(Slot slot)
    {
        var bytes = new byte[slot.Length];
        var read = RandomAccess.Read(_file.SafeFileHandle, bytes, slot.Offset);
        return read == bytes.Length ? bytes : throw new IOException("A temporary file has been cut short.");
    }

    /// <summary>A page's place in the file. Its length is 0 once it has been deleted.</summary>
    private readonly record struct Slot(long Offset, long Room, int Length);
}
