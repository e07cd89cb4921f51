using System.Runtime.InteropServices;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;

namespace KvStore.Storage;

/// <summary>
/// Operations that are applied atomically: a crash keeps all of them or none, and no read sees only some. A later operation on a
/// key overrides an earlier one. Not thread-safe; may be cleared and reused.
/// </summary>
public sealed class WriteBatch
{
    /// <summary>A larger buffer grows by this much at a time, and is not kept for reuse.</summary>
    private const int LargeBytes = 8 << 20;

    private byte[] _buffer = [];
    private int _length;
    private List<DeferredInsertion>? _deferred;

    /// <summary>Operations so far.</summary>
    public int Count { get; private set; }

    /// <summary>Encoded bytes so far.</summary>
    public int Bytes => _length;

    /// <summary>Longest key and value so far, checked against the store's limits when it is written.</summary>
    internal int LongestKey { get; private set; }

    internal int LongestValue { get; private set; }

    /// <summary>Whether the batch holds only deletes, which are allowed on a full disk.</summary>
    internal bool OnlyDeletes { get; private set; } = true;

    internal ReadOnlySpan<byte> Operations => _buffer.AsSpan(0, _length);

    internal ReadOnlySpan<DeferredInsertion> Deferred => CollectionsMarshal.AsSpan(_deferred);

    public WriteBatch Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Store(ValueKind.Put, key, value);

    /// <summary>
    /// Gives a key the value that consists of <paramref name="head"/> and the last bytes of its latest <see cref="Put"/>, without
    /// writing those again. If the key was deleted since, or that value is shorter, the key is absent. Reads slow down with the
    /// number of a key's patches in the memtables, so put the whole value now and then.
    /// </summary>
    internal WriteBatch Patch(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head, int keptBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(keptBytes);
        return Store(ValueKind.Patch, key, ValuePatch.Encode(head, keptBytes));
    }

    public WriteBatch Delete(ReadOnlySpan<byte> key) => Add(ValueKind.Delete, key, default);

    /// <summary>Deletes every key from <paramref name="begin"/> (inclusive) to <paramref name="end"/> (exclusive).</summary>
    public WriteBatch DeleteRange(ReadOnlySpan<byte> begin, ReadOnlySpan<byte> end)
    {
        if (begin.SequenceCompareTo(end) >= 0)
            throw new ArgumentException(
                "The range is empty: its begin must be before its end. Nothing was changed.", nameof(begin));
        LongestKey = Math.Max(LongestKey, end.Length);
        return Add(ValueKind.RangeDelete, begin, end);
    }

    public void Clear()
    {
        if (_buffer.Length > LargeBytes)
            _buffer = [];
        _length = 0;
        Count = 0;
        LongestKey = LongestValue = 0;
        OnlyDeletes = true;
        _deferred?.Clear();
    }

    /// <summary>Adds a put, or a patch in its encoded form.</summary>
    internal WriteBatch Store(ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        OnlyDeletes = false;
        LongestValue = Math.Max(LongestValue, value.Length);
        return Add(kind, key, value);
    }

    /// <summary>Removes the operations that were added since it had this size. REQUIRES: none of them is deferred.</summary>
    internal void Truncate(int count, int bytes)
    {
        bool cutsDeferred = _deferred is [.., var last] && last.Index + last.Count > count;
        Invariant.Check(!cutsDeferred, "A deferred part is not removed from its batch.");
        Count = count;
        _length = bytes;
    }

    /// <summary>Like <see cref="Append"/>, but leaves the insertion to the caller. The batch may be logged only once.</summary>
    internal DeferredInsertion AppendDeferred(WriteBatch other)
    {
        var part = new DeferredInsertion(other, Count, _length);
        Append(other);
        (_deferred ??= []).Add(part);
        return part;
    }

    /// <summary>Adds all operations of another batch.</summary>
    internal void Append(WriteBatch other)
    {
        Reserve(other._length);
        other.Operations.CopyTo(_buffer.AsSpan(_length));
        _length += other._length;
        Count += other.Count;
        LongestKey = Math.Max(LongestKey, other.LongestKey);
        LongestValue = Math.Max(LongestValue, other.LongestValue);
        OnlyDeletes &= other.OnlyDeletes;
    }

    private WriteBatch Add(ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.IsEmpty)
            throw new InvalidKeyException("A key must have at least one byte. Nothing was changed.");
        LongestKey = Math.Max(LongestKey, key.Length);
        Reserve(CommitLog.Operations.MaxSize(key.Length, value.Length));
        _length += CommitLog.Operations.Write(_buffer.AsSpan(_length), kind, key, value);
        Count++;
        return this;
    }

    private void Reserve(int bytes)
    {
        if (_buffer.Length - _length < bytes)
            Array.Resize(ref _buffer,
                checked(Math.Max(_length + bytes, Math.Max(256, _buffer.Length + Math.Min(_buffer.Length, LargeBytes)))));
    }
}
