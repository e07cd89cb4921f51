using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Memory;

namespace KvStore.Storage;

/// <summary>
/// Iterates over a store's keys in order, in both directions, as of its creation. Used by one thread at a time. A step allocates
/// nothing once the buffers have grown. It pins the files that it reads, so dispose it promptly.
/// </summary>
public sealed class StoreIterator : IDisposable
{
    /// <summary>Dead entries are counted in runs of this length. Fewer between two keys cost little.</summary>
    private const int DeadRun = 64;

    private readonly StoreCounters _counters;
    private readonly ReadView _view;
    private readonly InternalIterator _entries;
    private readonly RangeTombstoneSet _ranges;
    private readonly SequenceNumber _snapshot;
    private readonly byte[]? _lower;
    private readonly byte[]? _upper;
    private byte[] _key = new byte[64];
    private int _keyLength;
    private byte[] _value = [];
    private int _valueLength;
    private bool _backward;
    private bool _isPatched;
    private bool _disposed;
    private DeadRange? _dead;

    internal StoreIterator(
        StoreCounters counters,
        ReadView view,
        InternalIterator entries,
        RangeTombstoneSet ranges,
        SequenceNumber snapshot,
        byte[]? lower,
        byte[]? upper)
    {
        _counters = counters;
        Interlocked.Increment(ref counters.OpenIterators);
        _view = view;
        _entries = entries;
        _ranges = ranges;
        _snapshot = snapshot;
        _lower = lower;
        _upper = upper;
    }

    /// <summary>False before the first seek, and past either end.</summary>
    public bool Valid { get; private set; }

    /// <summary>The current key, valid until the iterator moves.</summary>
    public ReadOnlySpan<byte> Key => Valid ? _key.AsSpan(0, _keyLength) : throw NotValid();

    /// <summary>The current value, valid until the iterator moves.</summary>
    public ReadOnlySpan<byte> Value =>
        !Valid ? throw NotValid() : _backward || _isPatched ? _value.AsSpan(0, _valueLength) : _entries.Value;

    /// <summary>Is told about the dead entries that the iterator has stepped over.</summary>
    internal DeadRangeReclaimer? Reclaimer { get; init; }

    public void SeekToFirst()
    {
        _backward = false;
        if (_lower is null)
            _entries.SeekToFirst();
        else
            SeekEntries(_lower);
        FindForward(skipping: false);
    }

    public void SeekToLast()
    {
        _backward = true;
        if (_upper is null)
            _entries.SeekToLast();
        else
            MoveBefore(_upper);
        FindBackward();
    }

    /// <summary>Moves to the first key at or after the given one.</summary>
    public void Seek(ReadOnlySpan<byte> key)
    {
        _backward = false;
        SeekEntries(_lower is not null && key.SequenceCompareTo(_lower) < 0 ? _lower : key);
        FindForward(skipping: false);
    }

    /// <summary>Moves to the last key at or before the given one.</summary>
    public void SeekForPrev(ReadOnlySpan<byte> key)
    {
        if (_upper is not null && key.SequenceCompareTo(_upper) >= 0)
        {
            SeekToLast();
            return;
        }

        Seek(key);
        if (Valid && Key.SequenceEqual(key))
            return;
        _backward = true;
        MoveBefore(key);
        FindBackward();
    }

    public void Next()
    {
        if (!Valid)
            throw NotValid();
        if (!_backward)
            _entries.Next();
        else
        {
            _backward = false;
            if (_entries.Valid)
                _entries.Next();
            else
                _entries.SeekToFirst();
        }

        FindForward(skipping: true);
    }

    public void Prev()
    {
        if (!Valid)
            throw NotValid();
        if (!_backward)
        {
            _backward = true;
            while (_entries.Valid && InternalKey.UserKey(_entries.Key).SequenceCompareTo(_key.AsSpan(0, _keyLength)) >= 0)
                _entries.Prev();
        }

        FindBackward();
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        Valid = false;
        _entries.Dispose();
        if (_dead is not null)
            Reclaimer?.OnScanned(_dead, _view);
        Interlocked.Decrement(ref _counters.OpenIterators);
        _view.Release();
    }

    private static InvalidOperationException NotValid() => new("The iterator is not positioned at a key. Check Valid first.");

    /// <summary>Moves forward to the next key that has a value.</summary>
    /// <param name="skipping">Whether to skip the entries of the remembered key.</param>
    private void FindForward(bool skipping)
    {
        int steps = 0;
        while (_entries.Valid)
        {
            ReadOnlySpan<byte> internalKey = _entries.Key;
            ReadOnlySpan<byte> userKey = InternalKey.UserKey(internalKey);
            if (_upper is not null && userKey.SequenceCompareTo(_upper) >= 0)
                break;
            ulong trailer = InternalKey.Trailer(internalKey);
            SequenceNumber tombstone = TombstoneOver(userKey);
            if (tombstone.Value > trailer >> 8)
            {
                // A deleted partition would otherwise be decompressed by each scan, until its tables are dropped.
                _entries.SkipDeleted(_ranges.EndOfFragment(userKey), tombstone);
                continue;
            }

            bool isShadowed = skipping && userKey.SequenceEqual(_key.AsSpan(0, _keyLength));
            if (!isShadowed && trailer >> 8 <= _snapshot.Value)
            {
                RememberKey(userKey);
                _isPatched = (ValueKind)(byte)trailer == ValueKind.Patch;
                Valid = _isPatched ? TryMoveToBase(tombstone) : (ValueKind)(byte)trailer != ValueKind.Delete;
                if (Valid)
                    return;
                skipping = true;
                if (_isPatched)
                    continue;
            }

            // No compaction removes the entries that are newer than a snapshot.
            if (trailer >> 8 <= _snapshot.Value)
                CountStep(userKey, ref steps);
            _entries.Next();
        }

        Valid = false;
    }

    /// <summary>Moves from a patch to the next entry that is none. If that is its base, remembers the patched value.</summary>
    private bool TryMoveToBase(SequenceNumber tombstone)
    {
        byte[] patch = _entries.Value.ToArray();
        for (_entries.Next(); _entries.Valid; _entries.Next())
        {
            if (!InternalKey.UserKey(_entries.Key).SequenceEqual(_key.AsSpan(0, _keyLength)))
                return false;
            ValueKind kind = InternalKey.Kind(_entries.Key);
            if (kind == ValueKind.Patch)
                continue;
            bool isBase = kind == ValueKind.Put && InternalKey.Sequence(_entries.Key) >= tombstone;
            return isBase && TryRememberPatched(patch, _entries.Value);
        }

        return false;
    }

    /// <summary>
    /// Moves back to the previous key that has a value, leaving the internal iterator before all of that key's entries.
    /// </summary>
    private void FindBackward()
    {
        bool found = false;
        byte[]? patch = null;
        int steps = 0;
        for (; _entries.Valid; _entries.Prev())
        {
            ReadOnlySpan<byte> userKey = InternalKey.UserKey(_entries.Key);
            if (found && !userKey.SequenceEqual(_key.AsSpan(0, _keyLength)))
            {
                found = Complete(ref patch);
                if (found)
                    break;
            }

            if (_lower is not null && userKey.SequenceCompareTo(_lower) < 0)
                break;
            ulong trailer = InternalKey.Trailer(_entries.Key);
            if (trailer >> 8 > _snapshot.Value)
                continue;
            CountStep(userKey, ref steps);
            RememberKey(userKey);

            // The entries of a key come oldest first, so a patch follows its base.
            if ((ValueKind)(byte)trailer == ValueKind.Patch)
            {
                patch = found ? _entries.Value.ToArray() : null;
                continue;
            }

            patch = null;
            found = !IsDeleted(userKey, trailer);
            if (found)
                RememberValue(_entries.Value);
        }

        Valid = found && Complete(ref patch);
    }

    /// <summary>Applies the newest patch, if any, to the remembered value. Returns whether the key has a value.</summary>
    private bool Complete(ref byte[]? patch)
    {
        bool hasValue = patch is null || TryRememberPatched(patch, _value.AsSpan(0, _valueLength));
        patch = null;
        return hasValue;
    }

    /// <summary>The base may be the remembered value.</summary>
    private bool TryRememberPatched(byte[] patch, ReadOnlySpan<byte> value)
    {
        if (!ValuePatch.TryKeep(patch, value, out ReadOnlySpan<byte> kept))
            return false;
        ReadOnlySpan<byte> head = ValuePatch.HeadOf(patch);
        _valueLength = head.Length + kept.Length;
        if (_valueLength > _value.Length)
            _value = new byte[_valueLength];
        kept.CopyTo(_value.AsSpan(head.Length));
        head.CopyTo(_value);
        return true;
    }

    private void CountStep(ReadOnlySpan<byte> userKey, ref int steps)
    {
        if (++steps < DeadRun)
            return;
        _dead ??= new DeadRange(userKey);
        _dead.Add(userKey, steps);
        steps = 0;
    }

    private bool IsDeleted(ReadOnlySpan<byte> userKey, ulong trailer) =>
        (ValueKind)(byte)trailer == ValueKind.Delete || TombstoneOver(userKey).Value > trailer >> 8;

    private SequenceNumber TombstoneOver(ReadOnlySpan<byte> userKey) =>
        _ranges.IsEmpty ? SequenceNumber.Zero : _ranges.Covering(userKey, _snapshot);

    private void SeekEntries(ReadOnlySpan<byte> userKey)
    {
        Span<byte> target = userKey.Length <= 256
            ? stackalloc byte[256 + InternalKey.TrailerSize] : new byte[userKey.Length + InternalKey.TrailerSize];
        _entries.Seek(target[..InternalKey.Write(target, userKey, _snapshot, ValueKind.Lookup)]);
    }

    /// <summary>Moves to the last entry whose user key is before the given one.</summary>
    private void MoveBefore(ReadOnlySpan<byte> userKey)
    {
        SeekEntries(userKey);
        if (!_entries.Valid)
            _entries.SeekToLast();
        while (_entries.Valid && InternalKey.UserKey(_entries.Key).SequenceCompareTo(userKey) >= 0)
            _entries.Prev();
    }

    private void RememberKey(ReadOnlySpan<byte> userKey)
    {
        if (userKey.Length > _key.Length)
            _key = new byte[userKey.Length * 2];
        userKey.CopyTo(_key);
        _keyLength = userKey.Length;
    }

    private void RememberValue(ReadOnlySpan<byte> value)
    {
        if (value.Length > _value.Length)
            _value = new byte[Math.Max(256, value.Length * 2)];
        value.CopyTo(_value);
        _valueLength = value.Length;
    }
}
