using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Upgrade.Registers;

/// <summary>
/// A partition's log on a stopped node. Not thread-safe.
/// <para>Invariant: after every write, the log is one that a running member could have stored.</para>
/// </summary>
internal sealed class StoppedLog
{
    private const int CopyBytes = 1 << 20;

    private readonly StoppedNode _node;
    private readonly PartitionId _partition;
    private readonly LogKeys _keys;

    /// <param name="node">The node.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="since">The epoch in which the cluster's logs begin.</param>
    public StoppedLog(StoppedNode node, PartitionId partition, RingEpoch since)
    {
        _node = node;
        _partition = partition;
        _keys = new LogKeys(partition);
        Stored = new StoredLog(node.Store, _keys);
        State = Stored.ReadState() is { } state && state.Since == since ? state : new LogState(since);
    }

    public NodeId Node => _node.Id;

    public StoredLog Stored { get; }

    public LogState State { get; private set; }

    /// <summary>Applies a batch in the next slot, and deletes the earlier batches.</summary>
    public void Append(LogBatch next)
    {
        var batch = new WriteBatch();
        foreach (var write in next.Writes) Add(batch, write);
        for (var slot = State.Trimmed.Slot + 1; slot <= State.Applied.Slot; slot++) batch.Delete(_keys.Batch(slot));
        batch.Put(_keys.Batch(State.Applied.Slot + 1), next.Encoded.Span);
        Write(batch, State with
        {
            Trimmed = State.Applied,
            Previous = State.Applied,
            Applied = State.Applied.After(next),
            Accepted = Ballot.None,
            Agenda = next.Agenda,
            History = State.History.After(next),
        });
    }

    /// <summary>Replaces this log with a complete one that has no open slot, unless it is already at that slot.</summary>
    public void CopyFrom(StoppedLog source)
    {
        if (State.IsComplete && State.Applied == source.State.Applied) return;
        var batches = DataKeys.InPartition(_partition, DataKeys.LogBatchArea);
        var rows = DataKeys.RowsOf(_partition);
        var incomplete = source.State with { CopyFrom = [] };
        var batch = new WriteBatch().DeleteRange(batches, rows.End);
        foreach (var (key, value) in source._node.Store.Scan(batches).Concat(source._node.Store.Scan(rows.Begin)))
        {
            batch.Put(key, value);
            if (batch.Bytes < CopyBytes) continue;
            Write(batch, incomplete);
            batch.Clear();
        }
        Write(batch, source.State);
    }

    private void Add(WriteBatch batch, RowWrite write)
    {
        var key = _keys.Row(write.Key);
        if (write.Kind == RowWriteKind.Put) batch.Put(key, write.Value.Span);
        else if (write.Kind == RowWriteKind.Delete) batch.Delete(key);
        else batch.DeleteRange(key, _keys.Row(write.Value.Span));
    }

    private void Write(WriteBatch batch, LogState state)
    {
        _node.Write(batch.Put(_keys.State, state.Encode().Span));
        State = state;
    }
}
