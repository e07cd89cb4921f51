using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Tests.Memory;

internal static class MemTableReads
{
    /// <summary>Reads a memtable that has no newer source.</summary>
    public static LookupState Get<TSink>(
        this MemTable memtable, ReadOnlySpan<byte> lookupKey, SequenceNumber coveredBelow, ref TSink sink)
        where TSink : struct, IValueSink, allows ref struct
    {
        byte[]? patch = null;
        return memtable.Get(lookupKey, coveredBelow, ref sink, ref patch);
    }
}
