using System.Runtime.CompilerServices;

namespace KvStore.Core.Leaders;

/// <summary>
/// One session's replies in arrival order, which is nearly sequence order. Short ones, such as numbers, are kept without an
/// object or a reference, because each would survive several garbage collections. Owned by a <see cref="ReplyCache"/>.
/// </summary>
internal sealed class ReplyQueue
{
    private const int MaxShortBytes = 12;

    private readonly Queue<Entry> _entries = new();

    /// <summary>The bytes of the longer replies, in the same order.</summary>
    private readonly Queue<byte[]> _long = new();

    /// <summary>The number of entries that precede the current term.</summary>
    private int _older;

    public int Count => _entries.Count;

    public void OnNewTerm() => _older = Count;

    public void Enqueue(ulong sequence, ReadOnlySpan<byte> reply, TimeSpan now, bool hasEffect)
    {
        var bytes = default(ShortBytes);
        if (reply.Length > MaxShortBytes) _long.Enqueue(reply.ToArray());
        else reply.CopyTo(bytes);
        _entries.Enqueue(
            new Entry { Sequence = sequence, At = now, Length = (short)reply.Length, HasEffect = hasEffect, Bytes = bytes });
    }

    public bool TryPeek(out (ulong Sequence, TimeSpan At) oldest)
    {
        var isFound = _entries.TryPeek(out var entry);
        oldest = (entry.Sequence, entry.At);
        return isFound;
    }

    /// <summary>Removes the oldest reply, and returns its length.</summary>
    public int Dequeue()
    {
        var length = _entries.Dequeue().Length;
        if (length > MaxShortBytes) _long.Dequeue();
        if (_older > 0) _older--;
        return length;
    }

    /// <summary>Finds the latest reply, because a command runs again only if its earlier attempts had no effect.</summary>
    public bool TryFind(ulong sequence, out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        var isFound = false;
        var index = 0;
        var longReplies = _long.GetEnumerator();
        foreach (var entry in _entries)
        {
            var isLong = entry.Length > MaxShortBytes && longReplies.MoveNext();
            var isOutdated = index++ < _older && !entry.HasEffect;
            if (entry.Sequence != sequence || isOutdated) continue;
            var bytes = entry.Bytes;
            reply = isLong ? longReplies.Current : bytes[..entry.Length].ToArray();
            isFound = true;
        }
        return isFound;
    }

    /// <summary>Releases memory if most of it is unused.</summary>
    public void Shrink()
    {
        if (_entries.Count < _entries.Capacity / 4) _entries.TrimExcess();
        if (_long.Count < _long.Capacity / 4) _long.TrimExcess();
    }

    private struct Entry
    {
        public ulong Sequence;
        public TimeSpan At;
        public short Length;
        public bool HasEffect;
        public ShortBytes Bytes;
    }

    [InlineArray(MaxShortBytes)]
    private struct ShortBytes
    {
        private byte _first;
    }
}
