using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// The replies that a partition keeps for an SDK's retries, which can arrive through any node. They form two generations, so a
/// lookup needs no index, and the older generation is deleted as one range. Owned by a <see cref="TableBatch"/>.
/// <para>Invariants: (1) a receipt is in the same batch as its write; (2) it is kept for <see cref="Window"/>, unless
/// <see cref="GenerationBytes"/> of newer ones arrive first.</para>
/// </summary>
internal sealed class Receipts
{
    /// <summary>The milliseconds after which a generation ends.</summary>
    public const long Window = 10 * 60 * 1000;

    /// <summary>The size of keys and replies at which a generation ends early.</summary>
    public const int GenerationBytes = 8 << 20;

    private readonly TableBatch _tables;

    /// <summary>The current generation, which is the time of its beginning, and the one before it; 0 for none.</summary>
    private long _current, _previous;

    private long _bytes;
    private bool _isChanged;

    public Receipts(TableBatch tables)
    {
        _tables = tables;
        if (!tables.Rows.TryGet(tables.Keys.ReceiptsHead, out var row)) return;
        var reader = new FieldReader(row);
        _current = reader.Time();
        _previous = reader.Time();
        _bytes = reader.Count();
    }

    public bool TryFind(byte[] id, out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        var isFound = (_current != 0 && _tables.Rows.TryGet(_tables.Keys.Receipt(_current, id), out reply))
            || (_previous != 0 && _tables.Rows.TryGet(_tables.Keys.Receipt(_previous, id), out reply));
        _tables.Batch.Charge(reply.Length);
        return isFound;
    }

    public void Add(byte[] id, ReadOnlyMemory<byte> reply)
    {
        if (_current == 0 || _bytes >= GenerationBytes) BeginGeneration();
        var key = _tables.Keys.Receipt(_current, id);
        _tables.Rows.Put(key, reply);
        _bytes += key.Length + reply.Length;
        _isChanged = true;
        _tables.Batch.SweepBy(_current + Window);
    }

    /// <summary>Ends the current generation if it is due. After an empty one, no row is left.</summary>
    public void Sweep()
    {
        if (_current != 0 && _current + Window <= _tables.Batch.Time.ExpiryTime)
        {
            BeginGeneration();
            if (_previous == 0) _current = 0;
        }
        if (_current != 0) _tables.Batch.SweepBy(_current + Window);
    }

    public void Flush()
    {
        if (!_isChanged) return;
        var fields = new FieldBuffer();
        fields.Count(_current);
        fields.Count(_previous);
        fields.Count(_bytes);
        if (_current == 0) _tables.Rows.Delete(_tables.Keys.ReceiptsHead);
        else _tables.Rows.Put(_tables.Keys.ReceiptsHead, fields.Written);
    }

    private void BeginGeneration()
    {
        if (_previous != 0) _tables.DeleteRows(RowRange.WithPrefix(_tables.Keys.Receipt(_previous, [])));
        _previous = _bytes > 0 ? _current : 0;
        _current = Math.Max(_tables.Now, _current + 1);
        _bytes = 0;
        _isChanged = true;
    }
}
