using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>
/// The records of one shard, in the partition that stores it. A shard without rows is open and empty. Valid within one call.
/// <para>Invariants: (1) records are numbered consecutively from 1, so each is read without a scan; (2) a shard closes only after
/// the last record of every source, except after a rewind;
/// (3) it has one task exactly if it has records or is closed.</para>
/// </summary>
internal sealed class StreamShard
{
    /// <summary>The milliseconds for which a record, and a stream that has ended, can be read.</summary>
    public const long Retention = 24 * 3600 * 1000;

    /// <summary>A closed shard outlasts its stream's iterators, because it would look open without its rows.</summary>
    private const long ClosedRetention = Retention + (3600 * 1000);

    private const int MaxDeletes = 1024;

    private readonly TableBatch _tables;
    private readonly ShardId _id;
    private int _endedSources;

    /// <summary>Null until the stream has ended.</summary>
    private int? _sources;

    private long _closedAt;

    public StreamShard(TableBatch tables, ShardId id)
    {
        _tables = tables;
        _id = id;
        if (!tables.Rows.TryGet(tables.Keys.Shard(id, 0), out var row)) return;
        var reader = new FieldReader(row);
        First = reader.Count();
        Next = reader.Count();
        _closedAt = reader.Time();
        _endedSources = (int)reader.Count();
        _sources = reader.Flag() ? (int)reader.Count() : null;
    }

    /// <summary>The number of the oldest record, or <see cref="Next"/> if there is none.</summary>
    public long First { get; private set; } = 1;

    public long Next { get; private set; } = 1;

    public bool IsClosed => _closedAt != 0;

    /// <summary>Returns the time at which a record arrived, and its encoded form.</summary>
    public (long Time, ReadOnlyMemory<byte> Record) Read(long number)
    {
        if (!_tables.Rows.TryGet(_tables.Keys.Shard(_id, number), out var row))
            throw new RowsUnavailableException(RowsProblem.Damaged);
        _tables.Batch.BytesRead += row.Length;
        var reader = new FieldReader(row);
        return (reader.Time(), reader.Bytes());
    }

    public void Append(ReadOnlyMemory<byte> record)
    {
        if (IsClosed) return;
        if (First == Next) StreamTask.Schedule(_tables, _tables.RecordTime + Retention, _id);
        var fields = new FieldBuffer(record.Length + 16);
        fields.Count(_tables.RecordTime);
        fields.Bytes(record.Span);
        _tables.Rows.Put(_tables.Keys.Shard(_id, Next++), fields.Written);
        WriteHead();
    }

    public void EndSource()
    {
        _endedSources++;
        CloseIfComplete();
    }

    public void CloseAfter(int sources)
    {
        _sources = sources;
        CloseIfComplete();
    }

    /// <summary>The shard's task: deletes a limited number of old records, and in the end the shard.</summary>
    public void Trim()
    {
        var now = _tables.Batch.Time.ExpiryTime;
        for (var left = MaxDeletes; First < Next; left--)
        {
            var dueAt = Read(First).Time + Retention;
            if (dueAt > now || left == 0 || _tables.Batch.HasReadEnough)
            {
                StreamTask.Schedule(_tables, dueAt, _id);
                WriteHead();
                return;
            }
            _tables.Rows.Delete(_tables.Keys.Shard(_id, First++));
        }
        if (IsClosed && _closedAt + ClosedRetention <= now)
        {
            _tables.Rows.Delete(_tables.Keys.Shard(_id, 0));
            return;
        }
        if (IsClosed) StreamTask.Schedule(_tables, _closedAt + ClosedRetention, _id);
        WriteHead();
    }

    private void CloseIfComplete()
    {
        if (!IsClosed && _endedSources >= _sources)
        {
            _closedAt = _tables.RecordTime;
            if (First == Next) StreamTask.Schedule(_tables, _closedAt + ClosedRetention, _id);
        }
        WriteHead();
    }

    private void WriteHead()
    {
        var fields = new FieldBuffer();
        fields.Count(First);
        fields.Count(Next);
        fields.Count(_closedAt);
        fields.Count(_endedSources);
        fields.Flag(_sources is not null);
        if (_sources is { } sources) fields.Count(sources);
        _tables.Rows.Put(_tables.Keys.Shard(_id, 0), fields.Written);
    }
}
