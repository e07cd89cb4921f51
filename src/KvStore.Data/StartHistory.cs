using System.Buffers.Binary;
using KvStore.Core.Gossip;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// A data set's record of its own starts, against which it checks the positions that peers have seen. Owned by the
/// <see cref="DataSet"/>; thread-safe.
/// <para>Invariants: (1) a position is reported only after its start is durably recorded; (2) the write that begins a start also
/// records how far the previous one was recovered; (3) a record that is unreadable raises no alarm.</para>
/// </summary>
internal sealed class StartHistory
{
    private const int OpenSize = sizeof(ulong), ClosedSize = 2 * sizeof(ulong), FloorSize = 2 * sizeof(uint);

    private readonly LsmStore _store;
    private readonly ulong _dataSet;
    private readonly uint _start;

    /// <summary>The positions of lower starts are not checked.</summary>
    private volatile uint _floor;

    private volatile RecordedStart? _current;

    /// <summary>Adds the end of the previous start to the batch that begins this one, before which nothing is written.</summary>
    public StartHistory(LsmStore store, ulong dataSet, uint start, WriteBatch opening)
    {
        _store = store;
        _dataSet = dataSet;
        _start = start;
        try
        {
            if (store.Get(DataKeys.StartFloor) is { Length: FloorSize } floor)
            {
                _floor = BinaryPrimitives.ReadUInt32BigEndian(floor);
                RequiredRewinds = BinaryPrimitives.ReadInt32BigEndian(floor.AsSpan(sizeof(uint)));
            }
            if (Read(start - 1) is { } previous)
                opening.Put(DataKeys.Start(start - 1), Encode(previous with { Recovered = store.LastSequence.Value }));
        }
        catch (CorruptionException)
        {
            _floor = start;
        }
    }

    /// <summary>The count of rewinds that the ring must reach because this data set was readmitted; otherwise 0.</summary>
    public int RequiredRewinds { get; }

    /// <summary>Whether this is the first start after <see cref="Readmit"/>.</summary>
    public bool IsReadmitted => RequiredRewinds > 0 && _start == _floor + 1;

    /// <summary>The current position; null before <see cref="Begin"/> has succeeded.</summary>
    public DataPosition? Position =>
        _current is { } current ? new DataPosition(_dataSet, _start, current.Process, _store.SyncedSequence.Value) : null;

    /// <summary>Records this start, unless that is done. If the disk refuses, the start reports no position.</summary>
    public void Begin(ulong process)
    {
        if (_current is not null) return;
        var current = new RecordedStart(process, Recovered: null);
        try
        {
            var result = _store.WriteVital(new WriteBatch().Put(DataKeys.Start(_start), Encode(current)));
            if (result.IsDone) _current = current;
        }
        catch (StorageException)
        {
            // The next write of the node reports a failed disk.
        }
    }

    /// <summary>Whether the directory has gone back in time since a peer saw it. May block on the disk.</summary>
    public bool Lacks(DataPosition seen)
    {
        // A node with another data set is rejected for that.
        if (seen.DataSet != _dataSet || seen.Start < _floor) return false;

        // A snapshot of a virtual machine with its memory takes the process back too. Otherwise its number only grows.
        if (seen.Process == _current?.Process) return seen.Synced > _store.SyncedSequence.Value;
        try
        {
            return seen.IsAheadOf(Read(seen.Start));
        }
        catch (StorageException)
        {
            return false;
        }
    }

    /// <summary>Adds the writes that make all positions up to a start number void.</summary>
    public static void Readmit(WriteBatch batch, uint start, int requiredRewinds) =>
        batch.Put(DataKeys.StartFloor, EncodeFloor(start, requiredRewinds));

    /// <summary>Replaces records that may be damaged. Those of earlier starts are not in memory, so they become void.</summary>
    public void Rewrite(WriteBatch batch)
    {
        batch.Put(DataKeys.StartFloor, EncodeFloor(_start, RequiredRewinds));
        if (_current is { } current) batch.Put(DataKeys.Start(_start), Encode(current));
        _floor = _start;
    }

    private RecordedStart? Read(uint start) => _store.Get(DataKeys.Start(start)) switch
    {
        { Length: OpenSize } bytes => new RecordedStart(BinaryPrimitives.ReadUInt64BigEndian(bytes), Recovered: null),
        { Length: ClosedSize } bytes => new RecordedStart(
            BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(OpenSize))),
        _ => null,
    };

    private static byte[] Encode(RecordedStart start)
    {
        var bytes = new byte[start.Recovered is null ? OpenSize : ClosedSize];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, start.Process);
        if (start.Recovered is { } recovered) BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(OpenSize), recovered);
        return bytes;
    }

    private static byte[] EncodeFloor(uint start, int requiredRewinds)
    {
        var bytes = new byte[FloorSize];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, start);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(sizeof(uint)), requiredRewinds);
        return bytes;
    }
}
