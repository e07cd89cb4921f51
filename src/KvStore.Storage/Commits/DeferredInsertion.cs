using KvStore.Storage.Format;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Commits;

/// <summary>
/// A part of a batch that its author inserts into the memtable after the batch is logged, in parallel with other authors. If the
/// author is late or gone, the thread that completes the batch inserts it. Thread-safe.
/// <para>Invariants:
/// 1. It is inserted once, and never before it is logged.
/// 2. Inserting never takes the store's gate, so a hung disk does not block the author.</para>
/// <para>Only that it is logged once is asserted. <c>DeferredInsertionSpec</c> checks the insertions.</para>
/// </summary>
/// <param name="records">The operations. They must not change until the batch has completed.</param>
/// <param name="index">The number of the batch's operations before them.</param>
/// <param name="offset">The bytes of the batch before them.</param>
internal sealed class DeferredInsertion(WriteBatch records, int index, int offset)
{
    private readonly Lock _running = new();
    private volatile MemTable? _table;
    private volatile bool _hasEnded;

    internal int Index => index;

    internal int Offset => offset;

    internal int Count { get; } = records.Count;

    internal int Bytes { get; } = records.Bytes;

    /// <summary>The first number of the whole batch.</summary>
    internal SequenceNumber BatchStart { get; private set; }

    internal bool HasEnded => _hasEnded;

    internal Exception? Failure { get; private set; }

    /// <summary>Inserts the operations, unless another thread has begun to. Returns whether this call did.</summary>
    internal bool TryRun()
    {
        if (!_running.TryEnter())
            return false;
        try
        {
            return Run();
        }
        finally
        {
            _running.Exit();
        }
    }

    /// <summary>Inserts the operations, or waits for the thread that has begun to.</summary>
    internal void Finish()
    {
        lock (_running)
            Run();
    }

    /// <summary>REQUIRES: the gate is held.</summary>
    internal void OnLogged(MemTable table, SequenceNumber batchStart)
    {
        Invariant.Check(_table is null, "A batch with a deferred part is logged only once.");
        table.Reserve(batchStart + (ulong)index, Count, Bytes);
        BatchStart = batchStart;
        _table = table;
    }

    /// <summary>REQUIRES: the gate is held, and the insertion has ended.</summary>
    internal void EndReservation() => _table!.EndReservation(Bytes);

    private bool Run()
    {
        if (_hasEnded || _table is not { } table)
            return false;
        try
        {
            table.AddReserved(BatchStart + (ulong)index, records.Operations);
        }
        catch (Exception e)
        {
            Failure = e;
        }

        return _hasEnded = true;
    }
}
