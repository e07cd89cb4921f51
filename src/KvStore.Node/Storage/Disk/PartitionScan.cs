using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads ranges of a partition's states from a snapshot, in parts, for its hash tree. At a damaged block it continues backwards
/// from the end of the range until it meets damage again. What it skips is a hole: not even its key names are known. Owned by a
/// scanner.
/// </summary>
internal sealed class PartitionScan
{
    private const int PieceKeys = 2048, PieceBytes = 1 << 20;

    private readonly LsmStore _store;
    private readonly StoreSnapshot _snapshot;
    private readonly Queue<(byte[] Begin, byte[] End)> _ranges;
    private readonly List<BucketKey> _unreadable = [];
    private StoreIterator? _iterator;
    private byte[] _lastForward = [];
    private byte[] _value = [];
    private ulong _highest;
    private long _pieceBytes;
    private bool _isBackward;
    private bool _hasHoles;

    public PartitionScan(LsmStore store, StoreSnapshot snapshot, StorageProtocol.Scan request)
    {
        _store = store;
        _snapshot = snapshot;
        Request = request;
        _ranges = new(request.Deleted ?? DataKeys.StatesOfOthers(request.Partition, buckets: []));
    }

    public StorageProtocol.Scan Request { get; }

    /// <summary>Returns the next part of the scan. The last part is marked as such.</summary>
    public (StorageProtocol.Scanned Piece, long BytesRead) Next()
    {
        _pieceBytes = 0;
        var entries = new List<(ulong, ulong)>();
        try
        {
            var hasRangeEnded = ReadPiece(entries);
            if (hasRangeEnded) EndRange();
        }
        catch (StorageException)
        {
            OnDamage();
        }
        var isLast = _ranges.Count == 0;
        var unreadable = _unreadable.ToArray();
        _unreadable.Clear();
        var piece = new StorageProtocol.Scanned(
            Request.WriterId, Request.Tag, entries, unreadable, _hasHoles, isLast, isLast ? _highest : 0);
        return (piece, _pieceBytes);
    }

    /// <summary>Releases the iterator and the snapshot.</summary>
    public void End()
    {
        _iterator?.Dispose();
        _snapshot.Dispose();
    }

    private void EndRange()
    {
        _ranges.Dequeue();
        _iterator?.Dispose();
        _iterator = null;
        _isBackward = false;
        _lastForward = [];
    }

    /// <summary>Corruption or an I/O error leaves a hole. The scan turns around once, and stops at the next error.</summary>
    private void OnDamage()
    {
        _hasHoles = true;
        if (_isBackward)
        {
            EndRange();
            return;
        }
        _isBackward = true;
        _iterator?.Dispose();
        _iterator = null;
    }

    /// <summary>Reads one part. Returns true at the end of the range.</summary>
    private bool ReadPiece(List<(ulong, ulong)> entries)
    {
        if (_iterator is null)
        {
            var (begin, end) = _ranges.Peek();
            _iterator = _store.NewIterator(
                new IterateOptions { LowerBound = begin, UpperBound = end, Snapshot = _snapshot, FillCache = false });
            if (_isBackward) _iterator.SeekToLast();
            else _iterator.SeekToFirst();
        }
        while (_iterator.Valid && entries.Count < PieceKeys && _pieceBytes < PieceBytes)
        {
            if (_isBackward && _iterator.Key.SequenceCompareTo(_lastForward) <= 0) return true;
            Add(_iterator, entries);
            if (_isBackward)
            {
                _iterator.Prev();
                continue;
            }
            Remember(_iterator.Key);
            _iterator.Next();
        }
        return !_iterator.Valid;
    }

    private void Add(StoreIterator at, List<(ulong, ulong)> entries)
    {
        if (!DataKeys.TryReadState(at.Key, out _, out var name))
        {
            _hasHoles = true;
            return;
        }
        var value = at.Value;
        _pieceBytes += value.Length;
        if (_value.Length < value.Length) _value = new byte[value.Length * 2];
        value.CopyTo(_value);
        if (!SiblingSetCodec.TryRead(_value.AsMemory(0, value.Length), out var set))
        {
            _unreadable.Add(name);
            return;
        }
        if (Request.Tenure is { } incarnation) _highest = Math.Max(_highest, set.Context[incarnation]);
        entries.Add((Token.Of(name).Value, set.Hash));
    }

    private void Remember(ReadOnlySpan<byte> key)
    {
        if (_lastForward.Length != key.Length) _lastForward = new byte[key.Length];
        key.CopyTo(_lastForward);
    }
}
