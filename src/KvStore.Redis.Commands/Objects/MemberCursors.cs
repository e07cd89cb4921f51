using System.Buffers.Binary;
using System.Security.Cryptography;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// A node's recent HSCAN, SSCAN and ZSCAN positions. Only a member name is a stable position under concurrent changes, but
/// clients parse a cursor as a number, some with only 53 bits. A cursor is therefore the hash of a name. A scan whose cursor was
/// evicted starts over. Thread-safe.
/// </summary>
internal sealed class MemberCursors
{
    /// <summary>When the newer generation of names reaches this size, the older one is evicted.</summary>
    private const int MaxBytes = 4 * 1024 * 1024, EntryBytes = 64;

    private readonly Lock _lock = new();
    private Dictionary<long, byte[]> _newer = [], _older = [];
    private long _bytes;

    internal long Remember(ReadOnlySpan<byte> name)
    {
        var cursor = Math.Max(1, BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(name)) >>> 11);
        lock (_lock)
        {
            if (_bytes > MaxBytes)
            {
                _older = _newer;
                _newer = [];
                _bytes = 0;
            }
            if (_newer.TryAdd(cursor, name.ToArray())) _bytes += EntryBytes + name.Length;
        }
        return cursor;
    }

    internal byte[]? Recall(long cursor)
    {
        lock (_lock) return _newer.GetValueOrDefault(cursor) ?? _older.GetValueOrDefault(cursor);
    }
}
