using KvStore.Storage.Format;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Commits;

/// <summary>The logged parts of batches that may not be in a memtable yet, in log order. Used under the store's gate.</summary>
internal sealed class OpenInsertions(StoreHealth health)
{
    private readonly Queue<DeferredInsertion> _parts = new();
    private ulong _completeThrough = ulong.MaxValue;

    /// <summary>The logged batches up to this number are wholly in memtables. Reading it needs no lock.</summary>
    internal ulong CompleteThrough => Volatile.Read(ref _completeThrough);

    /// <summary>Inserts a logged batch, except for its deferred parts.</summary>
    internal void Add(WriteBatch batch, SequenceNumber first, MemTable table)
    {
        int index = 0, offset = 0;
        foreach (DeferredInsertion part in batch.Deferred)
        {
            table.AddBatch(first + (ulong)index, batch.Operations[offset..part.Offset]);
            _parts.Enqueue(part);
            part.OnLogged(table, first);
            Update();
            index = part.Index + part.Count;
            offset = part.Offset + part.Bytes;
        }

        table.AddBatch(first + (ulong)index, batch.Operations[offset..]);
    }

    internal DeferredInsertion[] UpTo(SequenceNumber last) => [.. _parts.TakeWhile(part => part.BatchStart <= last)];

    /// <summary>Removes the oldest parts that have ended. One that has failed stops the store.</summary>
    internal void RemoveEnded()
    {
        while (_parts.TryPeek(out DeferredInsertion? part) && part.HasEnded)
        {
            _parts.Dequeue().EndReservation();
            if (part.Failure is { } failure)
                health.Fail("a logged write could not be added to the memtable", failure);
        }

        Update();
    }

    private void Update() => Volatile.Write(
        ref _completeThrough, _parts.TryPeek(out DeferredInsertion? oldest) ? oldest.BatchStart.Value - 1 : ulong.MaxValue);
}
