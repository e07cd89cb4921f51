using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Node.Memory;

/// <summary>
/// The sizes of the large values that a node has recently stored or used, so that it can defer a request without loading its
/// value. A size may be missing or outdated, which only costs time. Thread-safe.
/// </summary>
internal sealed class LargeValues
{
    public const int MinBytes = 256 << 10;

    private const int Slots = 1 << 16;

    /// <summary>Each has the high half of a key's hash, and a size. Null until a value is large.</summary>
    private ulong[]? _slots;

    /// <summary>Returns 0 unless the key is known to be large.</summary>
    public int SizeOf(in BucketKey key)
    {
        if (_slots is not { } slots) return 0;
        var hash = HashOf(key);
        var slot = Volatile.Read(ref slots[hash % Slots]);
        return slot >> 32 == hash >> 32 ? (int)(slot & int.MaxValue) : 0;
    }

    public void Record(in BucketKey key, int bytes)
    {
        if (bytes < MinBytes && SizeOf(key) == 0) return;
        var slots = LazyInitializer.EnsureInitialized(ref _slots, static () => new ulong[Slots]);
        var hash = HashOf(key);
        Volatile.Write(ref slots[hash % Slots], bytes < MinBytes ? 0 : (hash >> 32 << 32) | (uint)bytes);
    }

    private static ulong HashOf(in BucketKey key) =>
        StableHash.Of(key.Key.Span, StableHash.Of(MemoryMarshal.AsBytes(key.Bucket.Value.AsSpan())));
}
