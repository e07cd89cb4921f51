namespace KvStore.Storage;

/// <summary>The store's activity counters since it was opened. Any thread may update them.</summary>
internal sealed class StoreCounters
{
    internal int OpenIterators;

    internal long Writes;

    internal long WrittenBytes;

    internal long LogSyncs;

    internal long Flushes;

    internal long FlushedBytes;

    internal long Compactions;

    internal long CompactionReadBytes;

    internal long CompactionWrittenBytes;

    internal long DroppedTables;

    internal long BusyAnswers;

    internal long DelayedWrites;

    internal long DiskFullAnswers;
}
