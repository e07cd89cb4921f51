using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads all states of one partition from a snapshot, in parts, to build a hash tree. At a damaged block it continues backwards
/// from the end of the partition until it meets damage again. The skipped range is a hole: not even its key names are known.
/// Owned by a scanner.
/// </summary>
internal sealed class PartitionScan
{
    private const int PieceKeys = 2048, PieceBytes = 1 << 20;

    private readonly LsmStore _store;
    private readonly StoreSnapshot _snapshot;
    private readonly byte[] _prefix;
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
        (_store, _snapshot, Request) = (store, snapshot, request);
        _prefix = DataKeys.States(request.Partition);
    }

    public StorageProtocol.Scan Request { get; }

    /// <summary>Returns the next part of the scan. The last part is marked as such.</summary>
    public (StorageProtocol.Scanned Piece, long BytesRead) Next()
    {
        _pieceBytes = 0;
        var entries = new List<(ulong, ulong)>();
        var isLast = false;
        try
        {
            isLast = ReadPiece(entries);
        }
        catch (StorageException)
        {
            // Corruption or an I/O error leaves a hole. Scan backwards from the end once, and stop at the next error.
            isLast = _isBackward;
            (_hasHoles, _isBackward) = (true, true);
            _iterator?.Dispose();
            _iterator = null;
        }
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

    /// <summary>Reads one part. Returns true at the end of the scan.</summary>
    private bool ReadPiece(List<(ulong, ulong)> entries)
    {
        if (_iterator is null)
        {
            _iterator = _store.NewIterator(new IterateOptions { Prefix = _prefix, Snapshot = _snapshot, FillCache = false });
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
